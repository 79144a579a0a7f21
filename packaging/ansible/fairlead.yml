# Installs a cluster, or upgrades it one node at a time. See docs/how-to/ansible.md.
- name: Install Fairlead
  hosts: fairlead
  become: true
  any_errors_fatal: true
  tasks:
    - name: Create the service user's group
      ansible.builtin.group: {name: fairlead, system: true}
    - name: Create the service user
      ansible.builtin.user:
        name: fairlead
        group: fairlead
        system: true
        home: /var/lib/fairlead
        create_home: false
        shell: /usr/sbin/nologin
    - name: Create the configuration directory
      ansible.builtin.file: {path: /etc/fairlead, state: directory, mode: "0755"}
    - name: Write the cluster's secret
      ansible.builtin.copy:
        dest: /etc/fairlead/cluster-secret
        content: "{{ fairlead_secret }}"
        group: fairlead
        mode: "0640"
      diff: false
    - name: Copy the package
      ansible.builtin.copy: {src: "{{ fairlead_package }}", dest: /var/cache/fairlead.deb, mode: "0644"}
    - name: Unpack the package's program
      ansible.builtin.shell: >-
        dpkg-deb --fsys-tarfile /var/cache/fairlead.deb | tar -xO ./usr/bin/fairlead >/etc/fairlead/validator
        && chmod 700 /etc/fairlead/validator
      changed_when: false
    - name: Configure the node
      block:
        # This precedes the package, which would otherwise start a cluster of one.
        - name: Write the node file, if the package's version accepts it
          ansible.builtin.template:
            src: node.yaml.j2
            dest: /etc/fairlead/node.yaml
            mode: "0644"
            validate: /etc/fairlead/validator validate %s
      always:
        - name: Remove the unpacked program
          ansible.builtin.file: {path: /etc/fairlead/validator, state: absent}
          changed_when: false
    - name: Check whether the node is running
      ansible.builtin.command: systemctl is-active fairlead
      register: service
      changed_when: false
      failed_when: false
      check_mode: false
    - name: Install the package where no node is running
      ansible.builtin.import_tasks: install.yml
      when: service.rc != 0
    - name: Start the node
      ansible.builtin.systemd: {name: fairlead, state: started, enabled: true}

- name: Update the running nodes
  hosts: fairlead
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - &wait
      name: Wait until every node has caught up
      ansible.builtin.uri:
        url: "https://{{ hostvars[item].fairlead_address }}:7948/readyz/replicas"
        ca_path: /var/lib/fairlead/tls/ca.pem
        use_proxy: false
      loop: "{{ groups.fairlead }}"
      register: readiness
      until: readiness is succeeded
      retries: 150
      delay: 2
    - name: Install the package
      ansible.builtin.import_tasks: install.yml
    # Unlike a handler, this also finds the changes of a run that was interrupted.
    - name: Find files that changed after the node started
      ansible.builtin.shell: >-
        find /usr/bin/fairlead /etc/fairlead/node.yaml /etc/fairlead/cluster-secret
        -newerct "$(systemctl show fairlead --property=ExecMainStartTimestamp --value --timestamp=us+utc)"
      register: outdated
      changed_when: false
      check_mode: false
    - name: Restart the node
      when: outdated.stdout != ""
      block:
        - name: Restart the service
          ansible.builtin.systemd: {name: fairlead, state: restarted}
        - *wait
