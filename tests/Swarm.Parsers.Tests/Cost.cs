using System.Runtime.ExceptionServices;

namespace Swarm.Parsers.Tests;

/// <summary>Measures a parser by the bytes that it allocates, which unlike its time do not depend on the machine's load.</summary>
internal static class Cost
{
    /// <summary>Less than any thread of the product has. An overflow ends the test run.</summary>
    public const int StackBytes = 1 << 20;

    /// <summary>Includes garbage, so it is well above the memory that a parser holds at once.</summary>
    public const long MaxAllocated = 512 << 20;

    /// <summary>Only ends a parser that hangs.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    public static long Of(Action parse)
    {
        long allocated = 0;
        Exception? failure = null;
        var thread = new Thread(Run, StackBytes) { IsBackground = true };
        thread.Start();
        Assert.True(thread.Join(Patience), "the parser does not end");
        if (failure is not null)
        {
            ExceptionDispatchInfo.Throw(failure);
        }

        return allocated;

        void Run()
        {
            failure = Record.Exception(parse);
            allocated = GC.GetAllocatedBytesForCurrentThread();
        }
    }

    /// <summary>Expects a cheap refusal that names its limit.</summary>
    public static void AssertRefused<T>(string limit, Action parse)
        where T : Exception
    {
        var allocated = Of(() => Assert.Contains(limit, Assert.Throws<T>(parse).Message, StringComparison.Ordinal));
        Assert.InRange(allocated, 0, MaxAllocated);
    }

    /// <summary>Expects that four times the input costs much less than the sixteen times of a quadratic parser.</summary>
    public static void AssertLinear(int size, Action<int> parse)
    {
        // The first run also pays for static data.
        Of(() => parse(size));
        Assert.InRange(Of(() => parse(4 * size)), 0, 7 * Of(() => parse(size)));
    }
}
