apiVersion: v1
kind: Service
metadata:
  {{- include "dynaplan.metadata" (list . .Values.service) | nindent 2 }}
spec:
  selector:
    {{- include "dynaplan.selector" . | nindent 4 }}
  ports:
    - name: metrics
      port: {{ .Values.metrics.port }}
      targetPort: metrics
