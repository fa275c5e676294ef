// Elections run in real time, so clusters running in parallel on a small machine would disturb each other.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]
