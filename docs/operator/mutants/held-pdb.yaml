# The operator gives each board a PDB that allows no eviction, and never releases it.
maxUnavailable: 0
