"""A real Kubernetes control plane on loopback, with emulated kubelet, Dynamo operator and engines. Start with case.py."""
