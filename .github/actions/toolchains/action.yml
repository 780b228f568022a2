name: Toolchains
description: Installs Python, Go, Java, Maven, Node.js and micromamba in a container with Debian 12.

runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    # The builds of actions/setup-python need a newer glibc than Debian 12 has.
    - shell: bash
      run: |
        micromamba create --quiet --yes --prefix /opt/python --override-channels --channel conda-forge python=3.15 pip
        echo /opt/python/bin >>"$GITHUB_PATH"
    - uses: actions/setup-go@v7
      with:
        go-version: "1.27"
        cache: false
    - uses: actions/setup-node@v7
      with:
        node-version: 26
    - uses: actions/setup-java@v6
      with:
        distribution: temurin
        java-version: 25
    - shell: bash
      env:
        VERSION: 3.10.3
      run: |
        curl --fail --silent --show-error --location \
          "https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/$VERSION/apache-maven-$VERSION-bin.tar.gz" |
          tar --extract --gzip --directory /opt
        echo "/opt/apache-maven-$VERSION/bin" >>"$GITHUB_PATH"
