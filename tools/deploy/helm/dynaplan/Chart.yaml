apiVersion: v2
name: dynaplan
description: Autoscaler for LLM engines in a DynamoGraphDeployment or another Kubernetes workload
type: application
version: 0.7.0
appVersion: 0.7.0
