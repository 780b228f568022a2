# Each service is compared by itself. The label `fault` says what happens to it once it has started.
# One with the label `partner_of` only runs beside that service.
name: engine
x-box: &box {image: localhost/box}
x-configured: &configured {image: localhost/configured}
x-idle: &idle {image: localhost/box, command: life}

services:
  no-0: {<<: *box, command: life 2 0}
  no-3: {<<: *box, command: life 2 3, restart: "no"}
  always-0: {<<: *box, command: life 2 0, restart: always}
  always-3: {<<: *box, command: life 2 3, restart: always}
  unless-stopped-0: {<<: *box, command: life 2 0, restart: unless-stopped}
  on-failure-0: {<<: *box, command: life 2 0, restart: on-failure}
  on-failure-143: {<<: *box, command: life 2 143, restart: on-failure}
  within-limit: {<<: *box, command: life 2 3, restart: "on-failure:2"}
  over-limit: {<<: *box, command: life 3 3, restart: "on-failure:2"}
  deploy-any: {<<: *box, command: life 2 0, deploy: {restart_policy: {condition: any}}}
  deploy-none: {<<: *box, command: life 2 3, restart: always, deploy: {restart_policy: {condition: none}}}
  deploy-limit: {<<: *box, command: life 3 3, deploy: {restart_policy: {condition: on-failure, max_attempts: 1}}}
  orphan: {<<: *box, command: [sh, -c, "(sleep 1; echo = orphan) & echo = parent"]}

  pid-1: {<<: *box, command: [sh, -c, 'echo = $$$$ $$PPID; kill $$$$; (kill -KILL 1); trap "echo = handled" HUP; kill -HUP 1; echo = alive']}
  pid-1-adopts: {<<: *box, command: [sh, -c, '(sleep 9 & echo $$! >/orphan); echo = $$(cut -d" " -f4 /proc/$$(cat /orphan)/stat)']}

  killed-always: {<<: *idle, restart: always, labels: {fault: kill}}
  killed-on-failure: {<<: *idle, restart: on-failure, labels: {fault: kill}}
  stopped: {<<: *idle, restart: on-failure, labels: {fault: stop}}
  stopped-by-signal: {<<: *idle, restart: always, stop_signal: SIGINT, labels: {fault: stop}}

  # A variable without a value is missing here. Docker removes it, and podman 4.3 keeps that of the image.
  variables:
    <<: *configured
    command: [sh, -c, 'env | grep -E "^(ROLE|IP|ID|KEPT|REPLACED|EMPTY|DOLLAR|HOME|PWD)=" | sort | sed "s/^/= /"']
    environment: {REPLACED: compose, EMPTY: "", DOLLAR: "$$KEPT"}
  user:
    <<: *box
    command: [sh, -c, 'echo = $$(id -u) $$(id -g) $$HOME $$PWD $$HOSTNAME $${USER-none} $${TZ-none}']
    user: app
    hostname: own-name

  image-volumes:
    <<: *configured
    command: [sh, -c, 'echo = $$(stat -c "%a %u" /missing) $$(ls /var/filled); echo >>/missing/$$(ls /missing | wc -l); echo = $$(ls /missing); exec life']
    restart: always
    labels: {fault: kill}
  image-volume-in-mount:
    <<: *configured
    command: [sh, -c, 'echo = $$(ls /var/filled); echo >/var/filled/new; exec life']
    restart: always
    tmpfs: /var
    labels: {fault: kill}
  mounts:
    <<: *box
    command: [sh, -c, 'for d in /var/filled /anonymous /memory /locked; do echo = $$d $$(ls $$d); touch $$d/new || echo = refused; done; exec life']
    restart: always
    volumes: ["named:/var/filled", /anonymous, "locked:/locked:ro"]
    tmpfs: /memory
    labels: {fault: kill}

  shared-volume: {<<: *box, command: [sh, -c, "share first /a; exec life"], volumes: ["shared:/a"]}
  shared-volume-partner:
    <<: *box
    command: [sh, -c, "share second /b; exec sleep 1000000"]
    volumes: ["shared:/b"]
    labels: {partner_of: shared-volume}
  shared-folder: {<<: *box, command: [sh, -c, "share first /a; exec life"], volumes: ["./bound:/a"]}
  shared-folder-partner:
    <<: *box
    command: [sh, -c, "share second /b; exec sleep 1000000"]
    volumes: ["./bound:/b"]
    labels: {partner_of: shared-folder}

  post-start:
    <<: *box
    command: [sh, -c, 'until test -e /var/second; do sleep 0.1; done; cat /var/first /var/second; exec life']
    restart: always
    environment: {NAME: service}
    post_start:
      - {command: [sh, -c, 'echo = $$(id -u) $$HOME $$PWD $$NAME >>/var/first'], working_dir: /etc, environment: {NAME: hook}}
      - {command: [sh, -c, 'echo = $$NAME >/var/new; mv /var/new /var/second']}
    labels: {fault: kill}
  # `uid` and `gid` are missing here, because podman 4.3 ignores the owner of a file that Compose copies.
  inline-files:
    <<: *box
    command: [sh, -c, 'echo = $$(cat /run/secrets/password) $$(/hello) $$(stat -c "%a %u %g" /run/secrets/password /hello)']
    secrets: [password]
    configs: [{source: hello, mode: 0750}]

  check-0: {<<: *idle, healthcheck: {test: [CMD, "true"]}}
  check-2: {<<: *idle, healthcheck: {test: "exit 2"}}
  check-too-slow: {<<: *idle, healthcheck: {test: "sleep 2", timeout: 1s}}
  check-goes-on: {<<: *idle, healthcheck: {test: "false; true"}}
  check-without-shell: {<<: *idle, healthcheck: {test: [CMD, test, "$$PATH", "=", /bin]}}
  check-as-service:
    <<: *box
    command: sleep 1000000
    user: app
    working_dir: /var
    environment: {NAME: value}
    healthcheck: {test: 'test "$$(id -u) $$PWD $$NAME" = "70 /var value"'}
  check-of-image: {image: localhost/checked, command: life}
  check-disabled: {image: localhost/checked, command: life, healthcheck: {disable: true}}
  check-of-image-too-slow: {image: localhost/slow, command: life}

volumes: {named: null, locked: null, shared: null}
secrets: {password: {environment: PASSWORD}}
configs: {hello: {content: "#!/bin/sh\necho hello $$0\n"}}
