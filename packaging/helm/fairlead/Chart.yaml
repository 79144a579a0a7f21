apiVersion: v2
name: fairlead
description: A highly available runtime for adapters
home: https://github.com/fairlead-io/fairlead
version: 0.9.0-dev
appVersion: 0.9.0-dev
kubeVersion: ">=1.27.0-0"
