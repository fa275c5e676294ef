// Each class has its own labs and daemons, and often waits for them. Five at a time keep two cores busy.
[assembly: Xunit.v3.Parallelization(MaxThreads = 5)]
