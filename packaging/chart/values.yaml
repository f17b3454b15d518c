# Required: the name and tag under which the cluster can pull the image.
image: ""
imagePullSecrets: []

# Each object has three replicas, on different pods. Drain and remove a node before you lower this number.
nodes: 3
# Set it to false to try the chart on fewer machines than pods.
onePodPerMachine: true

storage:
  size: 100Gi
  className: ""

# Created at each installation or upgrade if they are missing: [{name: photos, versioning: true}]
buckets: []
# Key pairs for applications, created at the first installation only: [{accessKey: gallery, bucket: photos}]
keys: []

# A Secret with peer-secret, admin-access-key, admin-secret-key and, for each of the keys, secret-key.ACCESS_KEY.
# Without it the chart generates them, which does not work with `helm template`.
existingSecret: ""

serviceType: ClusterIP
clusterDomain: cluster.local
# Further options of `ringfort up`: [{name: RINGFORT_PUBLIC_URL, value: "https://s3.example.com"}]
env: []
resources:
  requests:
    cpu: 250m
    memory: 512Mi
nodeSelector: {}
tolerations: []
