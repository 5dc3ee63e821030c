overlays:
  original: {path: deploy, default: true}
  fixed: {path: fixed}
records:
  - name: notes
    write: {post: 'http://notes/cgi-bin/add', body: '{value}', id: body}
    read: {get: 'http://notes/cgi-bin/get?{id}', value: body}
