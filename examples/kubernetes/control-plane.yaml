# A Kubernetes control plane as three apps on one machine. Its state is in the coordinators.
# `prepare` creates keys and a kubeconfig, and fills in the words between @ signs:
#
#   examples/kubernetes/prepare ~/kubernetes http://127.0.0.1:2186,http://127.0.0.1:2187,http://127.0.0.1:2188
#   synod apply ~/kubernetes/control-plane.yaml
#   kubectl --kubeconfig ~/kubernetes/kubeconfig get namespaces
id: /kubernetes
apps:
  - id: apiserver
    user: "@USER@"
    cpus: 0.3
    mem: 1024
    # The advertised address is only recorded, and must not be loopback. Nodes need the real one.
    cmd: >-
      exec @PROGRAMS@/kube-apiserver --etcd-servers=@ETCD@
      --bind-address=127.0.0.1 --secure-port=@PORT@ --advertise-address=192.0.2.1
      --tls-cert-file=@DIR@/server.crt --tls-private-key-file=@DIR@/server.key
      --token-auth-file=@DIR@/tokens --authorization-mode=RBAC --service-cluster-ip-range=10.96.0.0/16
      --service-account-issuer=https://kubernetes.default.svc
      --service-account-key-file=@DIR@/accounts.key --service-account-signing-key-file=@DIR@/accounts.key
  - id: controller-manager
    user: "@USER@"
    cpus: 0.1
    mem: 512
    cmd: >-
      exec @PROGRAMS@/kube-controller-manager --kubeconfig=@DIR@/kubeconfig --secure-port=0
      --service-account-private-key-file=@DIR@/accounts.key --root-ca-file=@DIR@/server.crt
      --flex-volume-plugin-dir=$MESOS_SANDBOX/volumes
  - id: scheduler
    user: "@USER@"
    cpus: 0.1
    mem: 256
    cmd: exec @PROGRAMS@/kube-scheduler --kubeconfig=@DIR@/kubeconfig --secure-port=0
