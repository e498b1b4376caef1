# with: environment-forms.with.yaml
# warned: services.a.environment passes on variables that are not set: D.
# Variables as a list are merged with those as a mapping.
services:
  a: {image: nginx, environment: ["A=1", "B=1", "C"], labels: ["x=1"], deploy: {labels: ["y=1"]}}
