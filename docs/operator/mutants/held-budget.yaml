# The operator gives each board a budget that allows no eviction, and never releases it.
maxUnavailable: 0
