name: migration
description: >-
  The deployment replaces the overlay that --from names, by the steps in `migrations` of the contract. The new
  stores have the data of the old ones, and no pod of the old overlay still serves.
clients: {pause: 100ms}
steps:
  - faults:
      - migrate
    checks:
      - data-migrated
      - old-overlay-gone
