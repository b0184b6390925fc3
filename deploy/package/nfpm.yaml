# The contents of the Debian package. build.sh makes the files below ${OUT} and sets the variables.
name: lockstep
arch: ${ARCH}
platform: linux
version: ${VERSION}
version_schema: none
section: database
priority: optional
maintainer: Lockstep maintainers <maintainers@users.noreply.lockstep.example>
description: |
  replicated log with Kafka's semantics
  Lockstep keeps topics, partitions and offsets like Apache Kafka, and serves
  Kafka's clients. Each partition is a Raft group, and a record is on the disks
  of a majority of its replicas before it is acknowledged.
  .
  This package contains the program "adapter", which runs a node and manages a
  cluster, and a systemd service for a node.
license: Apache-2.0
depends:
  - adduser
  - debconf (>= 0.5) | debconf-2.0
suggests:
  - kcat
contents:
  - src: ${OUT}/adapter
    expand: true
    dst: /usr/bin/adapter
    file_info: {mode: 0755}
  - src: ${OUT}/node.yaml
    expand: true
    dst: /etc/lockstep/node.yaml
    type: config|noreplace
    file_info: {mode: 0644}
  - src: deploy/systemd/lockstep.service
    dst: /lib/systemd/system/lockstep.service
    file_info: {mode: 0644}
  - src: deploy/systemd/lockstep.service
    dst: /lib/systemd/system/lockstep@.service
    file_info: {mode: 0644}
  - src: ${OUT}/completion
    expand: true
    dst: /usr/share/bash-completion/completions/adapter
    file_info: {mode: 0644}
  - src: deploy/package/README.Debian
    dst: /usr/share/doc/lockstep/README.Debian
    file_info: {mode: 0644}
  - src: ${OUT}/copyright
    expand: true
    dst: /usr/share/doc/lockstep/copyright
    file_info: {mode: 0644}
  - src: ${OUT}/changelog.gz
    expand: true
    dst: /usr/share/doc/lockstep/changelog.gz
    file_info: {mode: 0644}
  - src: ${OUT}/third-party-licences.gz
    expand: true
    dst: /usr/share/doc/lockstep/third-party-licences.gz
    file_info: {mode: 0644}
  - src: deploy/package/lintian-overrides
    dst: /usr/share/lintian/overrides/lockstep
    file_info: {mode: 0644}
scripts:
  postinstall: deploy/package/postinst
  preremove: deploy/package/prerm
  postremove: deploy/package/postrm
deb:
  compression: xz
  scripts:
    templates: deploy/package/templates
    config: deploy/package/config
