namespace Swarm.Architecture.Tests.Promise;

/// <summary>Each change that breaks a program takes a fact from the list, and so fails <see cref="PromiseTests"/>.</summary>
public sealed class MemberListTests
{
    [Theory]
    [InlineData(nameof(Before.LostInterface), "(is IDisposable)")]
    [InlineData(nameof(Before.LostBase), "(is IOException)")]
    [InlineData(nameof(Before.Constant), "Port: Int32; = 2377")]
    [InlineData(nameof(Before.ChangedDefault), "static Stop(Int32 seconds): Int32; seconds = 10")]
    [InlineData(nameof(Before.LostDefault), "static Stop(Int32 seconds): Int32; seconds = 10")]
    [InlineData(nameof(Before.NowSealed), "(derived with [])")]
    [InlineData(nameof(Before.NowStatic), "Count get: Int32")]
    [InlineData(nameof(Before.NowInit), "Count set: Int32")]
    [InlineData(nameof(Before.NewRequired), "(created with [])")]
    [InlineData(nameof(Before.INewAbstract), "(derived with [])")]
    public void Change_loses_a_fact(string type, string fact) => Assert.Contains(fact, Lost(type));

    [Fact]
    public void Additions_lose_nothing() => Assert.Empty(Lost(nameof(Before.Extended)));

    private static IEnumerable<string> Lost(string type) =>
        MemberList.Of(typeof(Before).GetNestedType(type)!).Except(MemberList.Of(typeof(After).GetNestedType(type)!));

    public static class Before
    {
        public interface INewAbstract;

        public sealed class LostInterface : IDisposable
        {
            public void Dispose() { }
        }

        public sealed class LostBase : IOException;

        public static class Constant
        {
            public const int Port = 2377;
        }

        public static class ChangedDefault
        {
            public static int Stop(int seconds = 10) => seconds;
        }

        public static class LostDefault
        {
            public static int Stop(int seconds = 10) => seconds;
        }

        public class NowSealed;

        public sealed class NowStatic
        {
            public int Count { get; }
        }

        public sealed class NowInit
        {
            public int Count { get; set; }
        }

        public sealed class NewRequired;

        public sealed class Extended : Exception;
    }

    public static class After
    {
        public interface INewAbstract
        {
            void Run();
        }

        public sealed class LostInterface
        {
            public void Dispose() { }
        }

        public sealed class LostBase : Exception;

        public static class Constant
        {
            public const int Port = 2378;
        }

        public static class ChangedDefault
        {
            public static int Stop(int seconds = 20) => seconds;
        }

        public static class LostDefault
        {
            public static int Stop(int seconds) => seconds;
        }

        public sealed class NowSealed;

        public sealed class NowStatic
        {
            public static int Count { get; }
        }

        public sealed class NowInit
        {
            public int Count { get; init; }
        }

        public sealed class NewRequired
        {
            public required int Count { get; init; }
        }

        public class Extended : IOException
        {
            public int Count { get; init; }
        }
    }
}
