# .deb and .rpm, made by `make packages`. ARCH, VERSION and DIST come from there.
name: fairlead
arch: ${ARCH}
platform: linux
version: ${VERSION}
section: net
maintainer: The Fairlead developers <maintainers@fairlead.example>
description: |
  Highly available runtime for adapters (FTP, SFTP, SMB, S3, Azure Blob, mail, queues, files).
  Machines form a cluster; each host runs on exactly one of them, and another takes
  over when that one fails.
license: Apache-2.0
# The xslt and xsd steps use the XML tools and Mono. The BizTalk importer unpacks MSIs with 7-Zip.
overrides:
  deb:
    depends: [passwd]
    recommends: [xsltproc, libxml2-utils, mono-mcs, libmono-i18n4.0-all, 7zip | p7zip-full]
  rpm:
    depends: [shadow-utils]
    recommends: [libxslt, libxml2, mono-core, mono-locale-extras, /usr/bin/7z]
scripts:
  preinstall: packaging/preinstall
  postinstall: packaging/postinstall
  preremove: packaging/preremove
  postremove: packaging/postremove
contents:
  - {src: "${DIST}/fairlead", dst: /usr/bin/fairlead, expand: true}
  - {src: "${DIST}/adapters/", dst: /usr/lib/fairlead/adapters/, type: tree, expand: true}
  - {src: "${DIST}/man/", dst: /usr/share/man/man1/, type: tree, expand: true}
  - {src: "${DIST}/completion/fairlead.bash", dst: /usr/share/bash-completion/completions/fairlead, expand: true}
  - {src: "${DIST}/completion/_fairlead", dst: /usr/share/zsh/vendor-completions/_fairlead, expand: true}
  - {src: "${DIST}/completion/fairlead.fish", dst: /usr/share/fish/vendor_completions.d/fairlead.fish, expand: true}
  - {src: configs/systemd/fairlead.service, dst: /lib/systemd/system/fairlead.service}
  # postinstall copies the node file on a first installation. As a configuration file of the package,
  # an unmodified one would be replaced by an upgrade, and its node would change its behavior.
  - {src: packaging/node.yaml, dst: /usr/share/fairlead/node.yaml}
  # Keeps rpm from deleting the file that an earlier version of the package owned.
  - {dst: /etc/fairlead/node.yaml, type: ghost, packager: rpm}
  - {src: "configs/*.yaml", dst: /usr/share/doc/fairlead/examples/}
  - {src: configs/recipes/, dst: /usr/share/doc/fairlead/examples/recipes/, type: tree}
  - {src: configs/schema/*.json, dst: /usr/share/fairlead/schema/}
  # rpm removes only the directories that the package lists.
  - {dst: /usr/lib/fairlead, type: dir, packager: rpm}
  - {dst: /usr/share/fairlead, type: dir, packager: rpm}
  - {dst: /usr/share/fairlead/schema, type: dir, packager: rpm}
  - {dst: /usr/share/doc/fairlead, type: dir, packager: rpm}
  - {dst: /usr/share/doc/fairlead/examples, type: dir, packager: rpm}
