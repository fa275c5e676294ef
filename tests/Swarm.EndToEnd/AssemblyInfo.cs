// Two tests run at a time: one of those that share a lab, and one of all others. The collection Alone follows them.
// Some tests with their own lab are in the first collection, so that both take about the same time.
[assembly: CollectionBehavior(CollectionBehavior.CollectionPerAssembly, MaxParallelThreads = 2)]
[assembly: Swarm.EndToEnd.RequiresNodes]
