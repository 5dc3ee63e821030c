DO $$
DECLARE
  it record;
BEGIN
  -- A backup may be of one schema.
  FOR it IN SELECT nspname FROM pg_namespace n
    WHERE nspname !~ '^(pg_|gauntlet|information_schema$)' AND nspname <> current_schema()
      AND has_schema_privilege(n.oid, 'CREATE')
      AND NOT EXISTS (
        SELECT FROM pg_depend e WHERE e.classid = 'pg_namespace'::regclass AND e.objid = n.oid AND e.deptype = 'e')
  LOOP
    EXECUTE format('DROP TABLE IF EXISTS %I.gauntlet_kept', it.nspname);
    EXECUTE format('CREATE TABLE %I.gauntlet_kept AS TABLE gauntlet_kept', it.nspname);
  END LOOP;
  -- It may run as another user, and would fail on a table of Gauntlet that it cannot read.
  IF to_regnamespace('gauntlet_kept') IS NOT NULL THEN
    GRANT USAGE ON SCHEMA gauntlet_kept TO PUBLIC;
  END IF;
  FOR it IN SELECT c.oid::regclass AS name FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relkind IN ('r', 'S') AND (c.relname ~ '^gauntlet_' OR n.nspname = 'gauntlet_kept')
      AND pg_has_role(c.relowner, 'USAGE')
  LOOP
    EXECUTE format('GRANT SELECT ON %s TO PUBLIC', it.name);
  END LOOP;
END $$
