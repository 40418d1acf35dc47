---
# Makes the machines match the inventory (docs/operator/maintenance.md). It surveys them, has plan.py list
# the steps, and has machine.py carry out one step at a time. The first failure ends the run.
- name: Apply the Wardpost inventory
  hosts: localhost
  gather_facts: false
  remote_user: root
  vars:
    # Without pipelining, Ansible would write each step's keys to a temporary file.
    ansible_pipelining: true
    ansible_ssh_pipelining: true
    ansible_python_interpreter: /usr/bin/python3
    wardpost_machine:
      - /usr/bin/python3
      - -Ic
      - "{{ lookup('ansible.builtin.file', 'load.py') }}"
      - step
      - "{{ lookup('ansible.builtin.file', 'step.py') }}"
      - packages
      - "{{ lookup('ansible.builtin.file', 'packages.py') }}"
      - consoles
      - "{{ lookup('ansible.builtin.file', 'consoles.py') }}"
      - __main__
      - "{{ lookup('ansible.builtin.file', 'machine.py') }}"
  tasks:
    - name: Check the hosts file
      ansible.builtin.assert:
        that: "'wardpost_machines' in groups"
        fail_msg: Run wardpostctl cluster init, and pass its hosts file with -i wardpost-cluster/hosts.json.
        quiet: true

    - name: Apply
      ansible.builtin.include_tasks: tasks/apply.yml

    - name: Continue if the routers have only just started
      ansible.builtin.include_tasks: tasks/apply.yml
      when: wardpost_plan.again and not ansible_check_mode

    # An alarm does not fail the run, whose exit status says only whether the inventory was applied.
    - name: Ask the cluster for its health
      ansible.builtin.command:
        argv: [wardpostctl, cluster, status, --check]
      delegate_to: "{{ wardpost_plan.health_from or 'localhost' }}"
      become: true
      when: wardpost_plan.health_from | length > 0
      register: wardpost_health
      check_mode: false
      changed_when: false
      failed_when: false
      ignore_unreachable: true

    - name: Show what is left to do, and the cluster's health
      ansible.builtin.debug:
        msg: "{{ wardpost_plan.notes + (wardpost_health.stdout_lines | default([]) or [wardpost_unknown]) }}"
      vars:
        wardpost_unknown: The cluster's health is not known. Run wardpostctl cluster status --check.
      failed_when: wardpost_plan.incomplete
