using Swarm.Simulation.Mishaps;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Alerts;

/// <summary>A cluster with one receiver.</summary>
public abstract class AlertTest : MishapTest
{
    private protected const string Chat = "chat";

    private protected AlertTest()
        : this(new ScriptedReceivers()) { }

    private AlertTest(ScriptedReceivers receivers)
        : base(receivers)
    {
        Receivers = receivers;
        User.AddReceiver(Chat, "ntfy");
    }

    private protected ScriptedReceivers Receivers { get; }

    private protected List<string> Messages => MessagesTo(Chat);

    private protected List<string> MessagesTo(string name) =>
        Receivers.AcceptedBy(name).ConvertAll(body => $"{body!["title"]}\n{body["message"]}");

    /// <summary>Requires one message for each regular expression.</summary>
    private protected void AssertMessages(params string[] patterns)
    {
        Assert.True(Messages.Count == patterns.Length, $"the messages are:\n{string.Join('\n', Messages)}");
        Assert.All(patterns.Zip(Messages), pair => Assert.Matches("(?s)" + pair.First, pair.Second));
    }

    private protected void ChangeLeader() => World.Lead((World.Leader + 1) % 3);
}
