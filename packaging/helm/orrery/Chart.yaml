apiVersion: v2
name: orrery
description: A drop-in Redis cluster that keeps taking writes when nodes or networks fail
type: application
version: 0.3.0
appVersion: "0.3.0"
kubeVersion: ">=1.28.0-0"
