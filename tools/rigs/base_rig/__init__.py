"""What the rigs for real Dynamo, vLLM and SGLang share: a network namespace, processes, a client, Dynaplan, and the demo."""
