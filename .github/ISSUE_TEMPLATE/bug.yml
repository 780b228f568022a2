name: Bug
description: The simulator, the server or a document is wrong.
labels: [bug]
body:
  - type: textarea
    attributes:
      label: What happened, and what did you expect?
    validations:
      required: true
  - type: textarea
    attributes:
      label: Commands and their output
      render: text
  - type: input
    attributes:
      label: Version and operating system
      description: The output of `seaworthy --version`, or the commit.
    validations:
      required: true
