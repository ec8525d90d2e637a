"""A real Dynamo deployment with mock workers, for the demo, the tests and a benchmark."""
