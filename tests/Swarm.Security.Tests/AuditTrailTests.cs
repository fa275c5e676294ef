using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Model;
using Swarm.Security.Audit;

namespace Swarm.Security.Tests;

public sealed class AuditTrailTests : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly FakeTimeProvider _time = new() { AutoAdvanceAmount = TimeSpan.FromSeconds(1) };
    private readonly AuditTrail _trail;

    public AuditTrailTests() => _trail = new AuditTrail(Files, _time, NullLogger.Instance);

    private string Files => Path.Combine(_folder.Path, "audit");

    public void Dispose()
    {
        _trail.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void Result_replaces_the_first_record_and_queries_select_the_newest()
    {
        var first = Add("first");
        var second = Add("second", AuditTopic.Engine);
        Add("third");
        _trail.Add(AuditTopic.Cluster, first with { Result = "ok" });
        Assert.Equal(["first ok", "second", "third"], Read(new()));
        Assert.Equal(["second", "third"], Read(new() { Limit = 2 }));
        Assert.Equal(["second"], Read(new() { Since = second.Time, Until = second.Time }));
    }

    [Fact]
    public void Flood_stays_within_its_size_and_displaces_no_other_topic()
    {
        var change = Add("change");
        var text = new string('<', 100_000);
        for (var i = 0; i < 3000; i++)
        {
            _trail.Add(AuditTopic.FailedLogins, new AuditRecord { Who = text, Details = text });
        }

        Assert.InRange(new DirectoryInfo(Files).GetFiles().Sum(file => file.Length), AuditFile.MaxSize, (2 * AuditFile.MaxSize) + 1000);
        Assert.Equal(["change"], Read(new() { Until = change.Time }));
    }

    [Fact]
    public void Text_of_clients_stays_in_its_record()
    {
        Add("a\n{\"Who\":\"root\"}\ud83d");
        Assert.Equal(["a\n{\"Who\":\"root\"}\ufffd"], Read(new()));
    }

    [Fact]
    public void Half_a_line_loses_no_other_record()
    {
        Add("before");
        File.AppendAllText(Path.Combine(Files, "cluster.jsonl"), "{\"Id\":\"\0\0");
        Add("after");
        Assert.Equal(["before", "after"], Read(new()));
    }

    [Fact]
    public void Records_go_to_a_new_file_after_the_open_one_was_deleted()
    {
        Add("before");
        Directory.Delete(Files, recursive: true);
        Add("after");
        Assert.Equal(["after"], Read(new()));
    }

    [Fact]
    public void No_record_is_lost_when_a_copy_replaces_the_open_file()
    {
        var file = Path.Combine(Files, "cluster.jsonl");
        Add("before");
        File.Copy(file, file + ".copy");
        File.Move(file + ".copy", file, overwrite: true);
        Add("after");
        Assert.Equal(["before", "after"], Read(new()));
    }

    [Fact]
    public void Records_are_readable_after_the_open_file_was_emptied()
    {
        Add("before");
        File.Open(Path.Combine(Files, "cluster.jsonl"), FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite).Dispose();
        Add("after");
        Assert.Equal(["after"], Read(new()));
    }

    [Fact]
    public void Records_that_cannot_be_written_are_reported()
    {
        const string gap = "audit trail 2 records could not be written: see the daemon's log";
        File.WriteAllText(Files, "a file in place of the directory");
        Add("lost");
        Add("lost");
        Assert.Equal([gap], Read(new()));

        File.Delete(Files);
        Add("kept");
        Assert.Equal([gap, "kept"], Read(new()).Order(StringComparer.Ordinal));
    }

    private AuditRecord Add(string action, AuditTopic topic = AuditTopic.Cluster) => _trail.Add(topic, new AuditRecord { Action = action });

    private IEnumerable<string> Read(AuditQuery query) => _trail.Read(query).Select(record => $"{record.Action} {record.Result}".TrimEnd());
}
