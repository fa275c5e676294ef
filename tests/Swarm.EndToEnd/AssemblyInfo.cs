// Two tests run at a time: one of those that share a lab, and one of all others. The collection Alone follows them.
[assembly: CollectionBehavior(CollectionBehavior.CollectionPerAssembly, MaxParallelThreads = 2)]
[assembly: Swarm.EndToEnd.RequiresNodes]
