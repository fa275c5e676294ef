using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Swarm.Testing;

/// <summary>
/// Reports a test that <see cref="Requires"/> ended as skipped, because xUnit 2 cannot skip a running test. Directory.Build.targets
/// selects it for each project that refers to this one.
/// </summary>
internal sealed class SkippingFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    /// <summary>The test host blocks these pool threads for the whole run: one polls its socket, and one waits for the tests.</summary>
    private const int HostThreads = 2;

    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName)
    {
        // The pool may shrink to one thread for each CPU. With two CPUs, no timer or task would then run for up to a second.
        ThreadPool.GetMinThreads(out _, out var ports);
        ThreadPool.SetMinThreads(Environment.ProcessorCount + HostThreads, ports);
        return new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);
    }

    private sealed class Executor(AssemblyName name, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(name, sources, diagnostics)
    {
        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> tests,
            IMessageSink results,
            ITestFrameworkExecutionOptions options
        )
        {
            using var runner = new Runner(TestAssembly, tests, DiagnosticMessageSink, results, options);
            await runner.RunAsync();
        }
    }

    private sealed class Runner(
        ITestAssembly assembly,
        IEnumerable<IXunitTestCase> all,
        IMessageSink diagnostics,
        IMessageSink results,
        ITestFrameworkExecutionOptions options
    ) : XunitTestAssemblyRunner(assembly, all, diagnostics, results, options)
    {
        protected override IMessageBus CreateMessageBus() => new Bus(base.CreateMessageBus());

        protected override async Task<RunSummary> RunTestCollectionsAsync(IMessageBus bus, CancellationTokenSource cancellation)
        {
            try
            {
                ((IReflectionAssemblyInfo)TestAssembly.Assembly).Assembly.GetCustomAttribute<ProjectRequirementAttribute>()?.Check();
            }
            catch (UnmetRequirementException unmet)
            {
                var summary = new RunSummary();
                foreach (var test in TestCases)
                {
                    var skipped = new XunitTestCaseRunner(test, test.DisplayName, unmet.Message, [], [], bus, Aggregator, cancellation);
                    summary.Aggregate(await skipped.RunAsync());
                }

                return summary;
            }

            return await base.RunTestCollectionsAsync(bus, cancellation);
        }
    }

    private sealed class Bus(IMessageBus next) : IMessageBus
    {
        public bool QueueMessage(IMessageSinkMessage message)
        {
            // The list includes inner exceptions, such as the one that Assert.Throws did not expect.
            if (
                message is ITestFailed failed
                && Array.IndexOf(failed.ExceptionTypes, typeof(UnmetRequirementException).FullName) is >= 0 and var index
            )
            {
                return next.QueueMessage(new TestSkipped(failed.Test, failed.Messages[index]));
            }

            return next.QueueMessage(message);
        }

        public void Dispose() => next.Dispose();
    }
}
