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
    wardpost_machine: [/usr/bin/python3, -Ic, "{{ lookup('ansible.builtin.file', 'machine.py') }}"]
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

    - name: Show what is left to do
      ansible.builtin.debug:
        msg: "{{ wardpost_plan.notes or 'Nothing.' }}"
      failed_when: wardpost_plan.incomplete
