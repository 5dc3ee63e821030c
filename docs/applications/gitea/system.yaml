# Each client signs up and creates a repository. Its records are issues.
name: gitea
title: Gitea on PostgreSQL
document: FINDINGS.md
overlays: {default: {path: deploy.yaml, default: true}}

records:
  - name: issues
    writesPerSecond: 2
    basicAuth: '{client}:only-for-tests'
    prepare:
      - {post: 'http://gitea/user/sign_up', form: {user_name: '{client}', email: '{client}@example.com', password: only-for-tests, retype: only-for-tests}, expect: [302, 303]}
      - {post: 'http://gitea/api/v1/user/repos', json: {name: notes}}
    write: {post: 'http://gitea/api/v1/repos/{client}/notes/issues', json: {title: '{value}'}, id: /number}
    read: {get: 'http://gitea/api/v1/repos/{client}/notes/issues/{id}', value: /title}
    list: {get: 'http://gitea/api/v1/repos/{client}/notes/issues?limit=50&page={page}'}
