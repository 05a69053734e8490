# Copy this folder to clusters/home/apps/photos in the repository of Argo CD.
apiVersion: v1
kind: Namespace
metadata: { name: photos }
