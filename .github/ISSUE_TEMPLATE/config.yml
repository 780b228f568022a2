contact_links:
  - name: Vulnerability
    url: https://github.com/seaworthy-raft/seaworthy/security/advisories/new
    about: Report it in private, not as an issue.
