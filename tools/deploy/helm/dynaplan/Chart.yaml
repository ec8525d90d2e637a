apiVersion: v2
name: dynaplan
description: Autoscaler for the prefill and decode workers of a DynamoGraphDeployment
type: application
version: 0.1.0
appVersion: 0.1.0
