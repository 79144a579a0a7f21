# Installs the copied package unless its files are installed. The version does not matter, so this
# also installs an older or a rebuilt package, which the apt module would refuse or skip.
- name: Compare the package with the installed one
  ansible.builtin.shell: >-
    test "$(dpkg-query --show --showformat='${db:Status-Status}' fairlead)" = installed &&
    test "$(dpkg-query --control-show fairlead md5sums)" = "$(dpkg-deb --info /var/cache/fairlead.deb md5sums)"
  register: comparison
  changed_when: false
  failed_when: false
  check_mode: false
- name: Install the package
  ansible.builtin.command: >-
    apt-get install --yes --reinstall --allow-downgrades --no-install-recommends
    -o DPkg::Lock::Timeout=60 /var/cache/fairlead.deb
  environment: {DEBIAN_FRONTEND: noninteractive}
  when: comparison.rc != 0
