name: notes
packagedPrograms: true

overlays:
  correct: {path: overlays/correct, default: true}
  stale-cache: {path: overlays/stale-cache}
  deleted-returns: {path: overlays/deleted-returns}
  lost-update: {path: overlays/lost-update}
  early-ack: {path: overlays/early-ack}

records:
  - name: notes
    write: {post: 'http://web.notes.svc/notes', json: {text: '{value}'}, id: /id}
    read: {get: 'http://web.notes.svc/notes/{id}', value: /text}
    update: {post: 'http://web.notes.svc/notes/{id}/lines', json: {text: '{value}'}}
    updateAppends: true
    delete: {method: DELETE, url: 'http://web.notes.svc/notes/{id}'}

pipelines:
  - name: jobs
    workload: web
    workers: [worker]
    submit: {post: 'http://web.notes.svc/jobs', json: {name: '{value}'}, id: /id}
    status: {get: 'http://web.notes.svc/jobs/{id}', value: /state}
    finalStates: [succeeded]
    doneState: succeeded
    doneWithin: 10s
