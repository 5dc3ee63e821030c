# The first client installs WordPress. Each logs in as a browser does, and its records are posts.
name: wordpress
title: WordPress on MariaDB
document: FINDINGS.md
overlays: {default: {path: deploy.yaml, default: true}}

records:
  - name: posts
    writesPerSecond: 2
    headers: {X-WP-Nonce: '{nonce}'}
    prepare:
      - {post: 'http://wordpress/wp-admin/install.php?step=2', form: {weblog_title: Notes, user_name: admin, admin_password: only-for-tests, admin_password2: only-for-tests, admin_email: admin@example.com}}
      - {post: 'http://wordpress/wp-login.php', form: {log: admin, pwd: only-for-tests}, expect: [302], login: true}
      - {get: 'http://wordpress/wp-admin/admin-ajax.php?action=rest-nonce', save: {nonce: body}, login: true}
    write: {post: 'http://wordpress/?rest_route=/wp/v2/posts', json: {title: '{value}', status: private}, id: /id}
    read: {get: 'http://wordpress/?rest_route=/wp/v2/posts/{id}', value: /title/rendered}
    list: {get: 'http://wordpress/?rest_route=/wp/v2/posts&status=private&_fields=title&orderby=id&per_page=100&page={page}'}
