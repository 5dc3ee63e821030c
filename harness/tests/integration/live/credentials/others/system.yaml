overlays: {others: {path: deploy}}
packagedPrograms: true
credentials: [{workload: locked, user: admin, password: {secret: operators, key: admin}}]
