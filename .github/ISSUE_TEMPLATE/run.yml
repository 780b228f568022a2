name: A run that fails, or should fail
description: A property is violated, a checker reports a correct system, or it misses a bug.
labels: [bug]
body:
  - type: textarea
    attributes:
      label: Scenario
      description: "`seaworthy keep seaworthy.out/FINGERPRINT -o small.json` makes a failure small."
      render: json
    validations:
      required: true
  - type: textarea
    attributes:
      label: Report
      description: The output of `seaworthy run small.json`. It includes the seed and the version.
      render: text
    validations:
      required: true
  - type: textarea
    attributes:
      label: System under test, and the result that you expected
      description: If it is not the built-in Raft, link to its code.
