---
- name: Survey the machines
  ansible.builtin.command:
    argv: "{{ wardpost_machine }}"
    stdin: "{{ {'step': {'action': 'survey'}} | to_json }}"
  delegate_to: "{{ item }}"
  become: "{{ item != 'localhost' }}"
  loop: "{{ groups.wardpost_machines + wardpost_other_hosts }}"
  register: wardpost_survey
  check_mode: false
  changed_when: false
  failed_when: false
  ignore_unreachable: true

- name: Plan
  ansible.builtin.command:
    argv: [/usr/bin/python3, -I, "{{ playbook_dir }}/plan.py"]
    stdin: "{{ wardpost_request | to_json }}"
  vars:
    wardpost_request:
      hosts_file: "{{ hostvars[groups.wardpost_machines[0]].inventory_file }}"
      survey: "{{ wardpost_survey.results }}"
      check: "{{ ansible_check_mode }}"
      packages: "{{ packages | default('') }}"
      remove: "{{ remove | default('') }}"
      rejoin: "{{ rejoin | default('') }}"
      patch: "{{ patch | default('') }}"
      downtime: "{{ downtime | default('') }}"
      copies: "{{ copies | default('') }}"
      feature_level: "{{ feature_level | default('') }}"
  register: wardpost_planned
  check_mode: false
  changed_when: false

- name: Read the plan
  ansible.builtin.set_fact:
    wardpost_plan: "{{ wardpost_planned.stdout | from_json }}"

- name: Stop if the plan is refused
  ansible.builtin.fail:
    msg: "{{ wardpost_plan.refusal }}"
  when: "'refusal' in wardpost_plan"

- name: Copy the packages
  ansible.builtin.copy:
    src: "{{ item.path }}"
    dest: /var/cache/wardpost/
    mode: "0644"
  delegate_to: "{{ item.host }}"
  become: true
  loop: "{{ wardpost_plan.uploads }}"
  loop_control:
    label: "{{ item.path | basename }}"

- name: List the steps
  ansible.builtin.include_tasks:
    file: "{{ 'reboot.yml' if wardpost_step.action == 'reboot' else 'step.yml' }}"
  loop: "{{ wardpost_plan.steps }}"
  loop_control:
    loop_var: wardpost_step
    label: "{{ wardpost_step.title }}"
