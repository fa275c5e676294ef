namespace Swarm.Model.Templates;

/// <summary>What the source of a mount depends on. Its expansions show that, however its template is written.</summary>
/// <param name="Name">The expansion for the task. It is empty if the template is invalid, which the node reports.</param>
public readonly record struct NameScope(string Name, bool IsPerSlot, bool IsPerNode, bool IsPerTask)
{
    public static NameScope Of(SwarmTask task, string source)
    {
        if (!source.Contains("{{", StringComparison.Ordinal))
        {
            return new(source, IsPerSlot: false, IsPerNode: false, IsPerTask: false);
        }

        var name = Expand(task, source, task.Slot, node: "a", id: "a");
        return new(
            name,
            IsPerSlot: name != Expand(task, source, task.Slot + 1, node: "a", id: "a"),
            IsPerNode: name != Expand(task, source, task.Slot, node: "b", id: "a"),
            IsPerTask: name != Expand(task, source, task.Slot, node: "a", id: "b")
        );
    }

    private static string Expand(SwarmTask task, string source, ulong slot, string node, string id)
    {
        var variant = task with { Id = id, Name = id, NodeId = node, Slot = slot };
        var description = new NodeDescription
        {
            Hostname = node,
            Platform = new Platform { Architecture = node, Os = "linux" },
        };
        try
        {
            return new TaskTemplate(variant, description).Expand(source);
        }
        catch (TemplateException)
        {
            return "";
        }
    }
}
