-- The tables and sequences of the application, without those of extensions and of Gauntlet.
SELECT c.relkind = 'S', n.nspname || '.' || c.relname, quote_ident(n.nspname) || '.' || quote_ident(c.relname),
  c.relpersistence = 'u', c.relpages, greatest(c.reltuples, 0)::bigint, pg_stat_get_tuples_deleted(c.oid),
  -- The columns of the primary key, or NULL.
  (SELECT string_agg(quote_ident(a.attname), ', ' ORDER BY a.attname)
   FROM pg_index i JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = ANY (i.indkey)
   WHERE i.indrelid = c.oid AND i.indisprimary)
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'S') AND c.relpersistence <> 't'
  AND n.nspname !~ '^(pg_|gauntlet_|information_schema$)' AND c.relname !~ '^gauntlet_'
  AND NOT EXISTS (
    SELECT FROM pg_depend e WHERE e.classid = 'pg_class'::regclass AND e.objid = c.oid AND e.deptype = 'e')
ORDER BY 2
