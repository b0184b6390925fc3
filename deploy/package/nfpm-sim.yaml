# The contents of the simulator's Debian package. build.sh makes the files below ${OUT} and sets the variables.
name: lockstep-sim
arch: ${ARCH}
platform: linux
version: ${VERSION}
version_schema: none
section: devel
priority: optional
maintainer: Lockstep maintainers <maintainers@users.noreply.lockstep.example>
description: |
  deterministic simulator for distributed systems
  The program "sim" runs unchanged Linux programs on simulated machines, with
  crashes, network partitions and damaged disks. A seed repeats each run.
  .
  It contains workloads for PostgreSQL, MySQL, Redis and Kafka.
license: Apache-2.0
recommends:
  - ca-certificates # to pull container images
contents:
  - src: ${OUT}/sim
    expand: true
    dst: /usr/bin/sim
    file_info: {mode: 0755}
  - src: ${OUT}/completion
    expand: true
    dst: /usr/share/bash-completion/completions/sim
    file_info: {mode: 0644}
  - src: ${OUT}/copyright
    expand: true
    dst: /usr/share/doc/lockstep-sim/copyright
    file_info: {mode: 0644}
  - src: ${OUT}/changelog.gz
    expand: true
    dst: /usr/share/doc/lockstep-sim/changelog.gz
    file_info: {mode: 0644}
  - src: ${OUT}/third-party-licences.gz
    expand: true
    dst: /usr/share/doc/lockstep-sim/third-party-licences.gz
    file_info: {mode: 0644}
  - src: deploy/package/lintian-overrides
    dst: /usr/share/lintian/overrides/lockstep-sim
    file_info: {mode: 0644}
