using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/alerts.snapshot.</summary>
internal static class GoldenAlerts
{
    private static readonly DateTimeOffset Time = GoldenRecords.Time;

    internal static readonly IStoreObject[] All =
    [
        new Cluster
        {
            Id = "cluster1",
            CompleteBackupAt = Time,
            MaxBackupAge = TimeSpan.FromHours(26),
            OmittedReceivers = ["shop"],
        },
        new Node
        {
            Id = "node1",
            Description = new() { SendsAlerts = true },
            Status = new() { Conditions = [new() { Topic = "loop", IsIncident = true }] },
        },
        new Alerting
        {
            Serial = 3,
            MutedUntil = Time,
            Receivers =
            [
                new()
                {
                    Name = "shop",
                    Kind = ReceiverKind.Ntfy,
                    Url = "https://ntfy.example.com/shop",
                    Added = 1,
                    Delivered = 2,
                    DeliveredAt = Time,
                },
            ],
            Alerts =
            [
                new()
                {
                    Topic = "node",
                    Subject = "w1",
                    NodeId = "node1",
                    Occurrences = 2,
                    FirstSince = Time,
                    Since = Time.AddMinutes(1),
                    GoneAt = Time.AddMinutes(3),
                    Notice = new()
                    {
                        Serial = 3,
                        Text = "node w1 is down",
                        Remedy = "start it",
                        At = Time.AddMinutes(4),
                        Extent = 1,
                        Since = Time.AddMinutes(1),
                        EndedAt = Time.AddMinutes(3),
                    },
                },
            ],
        },
    ];
}
