# A second application, which a rollback of the blog must not change.
services:
  pages:
    build: .
    init: true
