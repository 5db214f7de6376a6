// Package kubernetes tests the Helm chart in contrib/helm: make interop SUITE=kubernetes.
//
// A real API server and controller manager turn the chart into pods. The tests stand in for the kubelet: each
// container is a process with its own root folder, user and network namespace. They enforce no memory limit,
// and run no image, scheduler, proxy, DNS server or ingress controller.
package kubernetes
