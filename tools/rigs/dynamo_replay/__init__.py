"""Dynaplan against Dynamo's planner in Dynamo's offline replay. tools/compare_planners.py runs it."""
