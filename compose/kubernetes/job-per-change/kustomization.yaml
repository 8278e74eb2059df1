# A Job can't be changed. So this gives the schema job another name whenever its pod or the settings change.
# An overlay lists it under `transformers`, which run after the overlay's images, settings and patches.
# It is not part of the base, because the scripts of older overlays rely on the name store-manager-schema.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [transformers.yaml]
