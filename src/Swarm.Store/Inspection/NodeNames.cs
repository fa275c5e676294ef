namespace Swarm.Store.Inspection;

/// <summary>Names nodes for people.</summary>
public static class NodeNames
{
    /// <summary>As many characters as lists show of an id.</summary>
    private const int ShortId = 12;

    /// <summary>Returns the id of an unknown node. A name that is not unique gets the start of the id.</summary>
    public static string Of(StoreView view, string id)
    {
        if (view.Nodes.Find(id)?.Description.Hostname is not { Length: > 0 } name)
        {
            return id;
        }

        var isUnique = !view.Nodes.Any(other => other.Id != id && other.Description.Hostname == name);
        return isUnique ? name : $"{name}/{id[..Math.Min(ShortId, id.Length)]}";
    }
}
