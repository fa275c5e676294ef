using System.Net;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Alerts;

public sealed class DeliveryTests : AlertTest
{
    private int _attempts;

    [Fact]
    public void Changes_of_the_leader_neither_delay_nor_repeat_a_message()
    {
        Begin(Outage.Power, Workers[0]);
        for (var seconds = 20; seconds <= 200; seconds += 20)
        {
            Run(20);
            Assert.Equal(seconds < 80 ? 0 : 1, Messages.Count);
            ChangeLeader();
        }
    }

    [Fact]
    public void A_new_leader_sends_what_a_receiver_has_missed_long_ago()
    {
        Refuse(retryAfter: null);
        Interrupt(Outage.Cut, 100, Workers[0]);
        Run(1200);
        Assert.InRange(_attempts, 20, 30);
        ChangeLeader();
        Receivers.Faults.Clear();
        Run(5);
        AssertMessages("RESOLVED [^\n]*node node1 is down");
    }

    [Fact]
    public void Retry_after_is_obeyed()
    {
        Refuse(TimeSpan.FromMinutes(5));
        Begin(Outage.Cut, Workers[0]);
        Run(350);
        Assert.Equal(1, _attempts);
        Run(30);
        Assert.Equal(2, _attempts);
    }

    [Fact]
    public void A_receiver_that_hangs_delays_no_other_and_is_reported_to_them()
    {
        Receivers.Faults[Chat] = cancellation => new TaskCompletionSource<HttpResponseMessage>().Task.WaitAsync(cancellation);
        User.AddReceiver("other", "ntfy");
        Begin(Outage.Cut, Workers[0]);
        Run(70);
        Assert.Single(MessagesTo("other"));
        Run(90);
        Assert.Contains("the receiver chat does not respond within 10 s", MessagesTo("other")[1]);
        User.SetAlerts(alerts => alerts.RemoveAsync(Chat, default));
        Run(30);
        Assert.Contains("1 resolved", MessagesTo("other")[2]);
    }

    [Fact]
    public void A_new_receiver_gets_only_what_still_fails()
    {
        Begin(Outage.Cut, Workers[1]);
        Interrupt(Outage.Cut, 100, Workers[0]);
        User.AddReceiver("late", "ntfy");
        Run(5);
        Assert.Matches("1 failing\n.*node node2 is down", Assert.Single(MessagesTo("late")));
    }

    [Fact]
    public void Pings_and_repetitions_continue_while_muted_and_stop_without_a_leader()
    {
        Begin(Outage.Cut, Workers[0]);
        Run(90);
        User.SetAlerts(alerts => alerts.MuteAsync(TimeSpan.FromHours(1), default));
        User.AddReceiver("watchdog", "ping");
        User.AddReceiver("prometheus", "alertmanager");
        Run(270);
        World.Lead(-1);
        Run(300);
        Assert.Equal(5, Receivers.AcceptedBy("watchdog").Count);
        Assert.Equal(
            Enumerable.Repeat("node1", 5),
            Receivers.AcceptedBy("prometheus").Select(body => $"{body![0]!["labels"]!["subject"]}")
        );
    }

    [Fact]
    public void A_new_url_gets_what_the_old_one_has_refused()
    {
        Refuse(TimeSpan.FromHours(1));
        Interrupt(Outage.Cut, 100, Workers[0]);
        User.SetAlerts(alerts => alerts.AddAsync(Chat, "ntfy", "http://new.invalid/topic", default));
        Run(5);
        Assert.Contains("node node1 is down", Assert.Single(MessagesTo("new")));
    }

    [Fact]
    public void A_deleted_webhook_of_Discord_is_not_tried_again()
    {
        User.AddReceiver("gone", "discord");
        Receivers.Faults["gone"] = _ =>
        {
            _attempts++;
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.NotFound));
        };
        Begin(Outage.Cut, Workers[0]);
        Run(600);
        Assert.Equal(1, _attempts);
        Assert.Contains("swarm alert add gone discord", Messages[^1]);
    }

    [Fact]
    public void Alertmanager_gets_the_severity_of_a_failure_and_its_end_once()
    {
        User.AddReceiver("prometheus", "alertmanager");
        Interrupt(Outage.Cut, 100, Workers[0]);
        var open = Receivers.AcceptedBy("prometheus").Count(body => body!.AsArray().Count > 0);
        Run(300);
        Assert.Contains(Receivers.AcceptedBy("prometheus"), body => body!.ToJsonString().Contains("\"severity\":\"critical\""));
        Assert.Equal(open, Receivers.AcceptedBy("prometheus").Count(body => body!.AsArray().Count > 0));
    }

    private void Refuse(TimeSpan? retryAfter) =>
        Receivers.Faults[Chat] = _ =>
        {
            _attempts++;
            return Task.FromResult(
                new HttpResponseMessage(HttpStatusCode.TooManyRequests)
                {
                    Headers = { RetryAfter = retryAfter is { } wait ? new(wait) : null },
                }
            );
        };
}
