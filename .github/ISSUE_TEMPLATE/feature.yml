name: Feature
description: A fault, a property, an adapter or a command is missing.
labels: [enhancement]
body:
  - type: textarea
    attributes:
      label: What do you want to do, and what prevents it?
      description: For a fault or a property, link to a real bug that it would have found, if you know one.
    validations:
      required: true
