"""What the rigs for real Dynamo and real vLLM share: a network namespace, processes, a client, Dynaplan, and the demo."""
