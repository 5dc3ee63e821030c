# The example service in docs/example. Each patch in `defects` plants one defect in its program.
name: notes
title: Notes
document: ../../../docs/guide/tutorial.md
overlays:
  notes: {path: ../../../docs/example/notes, default: true}
  replica: {path: deploy}
  eventual: {path: ../../../docs/example/notes}
promises: []
records:
  - name: notes
    write: &write {post: 'http://visits.default.svc/notes', body: '{value}', id: /id}
    read: &read {get: 'http://visits.default.svc/notes/{id}'}
    list: {get: 'http://visits.default.svc/notes'}
    overlays: [notes, replica]
  - {name: notes, write: *write, read: *read, visibleWithin: 8s, overlays: [eventual]}
steadyState: {within: 90s}
