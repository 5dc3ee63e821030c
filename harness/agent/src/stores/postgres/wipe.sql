DO $$
DECLARE
  found record;
  remaining text;
BEGIN
  CREATE TEMPORARY VIEW gauntlet_data AS
    SELECT c.relkind AS kind, quote_ident(n.nspname) || '.' || quote_ident(c.relname) AS name
    FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f', 'S') AND c.relpersistence <> 't'
      AND n.nspname <> 'information_schema' AND n.nspname !~ '^pg_'
      AND NOT EXISTS (
        SELECT FROM pg_depend e WHERE e.classid = 'pg_class'::regclass AND e.objid = c.oid AND e.deptype = 'e');
  -- Sequences of columns go with their tables.
  FOR found IN SELECT * FROM gauntlet_data ORDER BY kind = 'S' LOOP
    EXECUTE format('DROP %s IF EXISTS %s CASCADE',
      CASE found.kind WHEN 'v' THEN 'VIEW' WHEN 'm' THEN 'MATERIALIZED VIEW' WHEN 'f' THEN 'FOREIGN TABLE'
        WHEN 'S' THEN 'SEQUENCE' ELSE 'TABLE' END, found.name);
  END LOOP;
  SELECT string_agg(name, ', ') INTO remaining FROM gauntlet_data;
  DROP VIEW gauntlet_data;
  IF remaining IS NOT NULL THEN
    RAISE EXCEPTION 'still there: %', remaining;
  END IF;
END $$
