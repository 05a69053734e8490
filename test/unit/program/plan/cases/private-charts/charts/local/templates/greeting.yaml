apiVersion: v1
kind: ConfigMap
metadata:
  name: greeting
data:
  release: "{{ .Release.Name }}"
