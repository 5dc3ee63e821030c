overlays: {others: {path: deploy}}
packagedPrograms: true
logins: [{workload: locked, user: admin, password: {secret: operators, key: admin}}]
