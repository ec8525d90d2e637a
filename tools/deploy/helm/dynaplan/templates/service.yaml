apiVersion: v1
kind: Service
metadata:
  name: {{ include "dynaplan.name" . }}
  {{- include "dynaplan.metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "dynaplan.selector" . | nindent 4 }}
  ports:
    - name: metrics
      port: {{ .Values.metrics.port }}
      targetPort: metrics
