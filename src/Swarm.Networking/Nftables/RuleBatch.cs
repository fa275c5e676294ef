using System.Buffers.Binary;
using Swarm.Networking.Netlink;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Nftables;

/// <summary>
/// Builds a transaction on one nftables table as netlink messages (nf_tables). It takes about 0.2 ms, and 16 ms with an
/// nft process. That is fast enough to apply it in the namespaces of all containers. A batch can be applied many times.
/// </summary>
/// <param name="family">NFPROTO_INET for both families, or the number of one family.</param>
public sealed class RuleBatch(byte family, string table)
{
    /// <summary>Elements per message, so that even the longest keys fit into a <see cref="NetlinkRequest"/>.</summary>
    private const int ElementsPerMessage = 40;

    private readonly List<NetlinkRequest> _messages = [];

    public TableId Table => new(family, table);

    public bool IsEmpty => _messages.Count == 0;

    /// <summary>Number of rules that the batch adds.</summary>
    public int Rules { get; private set; }

    /// <summary>Replaces the table by an empty one.</summary>
    public RuleBatch Recreate()
    {
        DeleteTable();
        _messages.Add(Message(NewTable, FlagCreate).Add(TableName, table));
        return this;
    }

    /// <summary>Deletes the table, whether or not it exists.</summary>
    public RuleBatch DeleteTable()
    {
        _messages.Add(Message(NewTable, FlagCreate).Add(TableName, table)); // deleting a table that does not exist is an error
        _messages.Add(Message(RouteConstants.DeleteTable, 0).Add(TableName, table));
        return this;
    }

    /// <summary>Adds a regular chain, which runs when a rule of another chain goes to it.</summary>
    public RuleBatch Chain(string name)
    {
        _messages.Add(Message(NewChain, FlagCreate).Add(ChainTable, table).Add(ChainName, name));
        return this;
    }

    /// <summary>Adds a base chain, which the kernel runs at a hook.</summary>
    /// <param name="type">nat, filter or route.</param>
    public RuleBatch Chain(string name, string type, int hook, int priority)
    {
        _messages.Add(
            Message(NewChain, FlagCreate)
                .Add(ChainTable, table)
                .Add(ChainName, name)
                .Nest(ChainHook | NestedBit)
                .AddBigEndian(HookNumber, hook)
                .AddBigEndian(HookPriority, priority)
                .End()
                .AddBigEndian(ChainPolicy, VerdictAccept)
                .Add(ChainType, type)
        );
        return this;
    }

    /// <summary>Deletes all rules of a chain.</summary>
    public RuleBatch Flush(string chain)
    {
        _messages.Add(Message(DeleteRule, 0).Add(RuleTable, table).Add(RuleChain, chain));
        return this;
    }

    /// <summary>Adds a rule at the end of a chain.</summary>
    public RuleBatch Rule(string chain, Action<RuleExpressions> fill)
    {
        var rule = Message(NewRule, FlagCreate | FlagAppend).Add(RuleTable, table).Add(RuleChain, chain).Nest(RuleParts | NestedBit);
        fill(new RuleExpressions(rule));
        _messages.Add(rule.End());
        Rules++;
        return this;
    }

    /// <summary>Adds a set or map.</summary>
    /// <param name="number">Unique among the sets of the batch.</param>
    public RuleBatch Set(string name, SetShape shape, int number)
    {
        var set = Message(NewSet, FlagCreate)
            .Add(SetTable, table)
            .Add(SetName, name)
            .AddBigEndian(SetFlags, shape.Value == SetValue.None ? 0 : SetIsMap)
            .AddBigEndian(SetKeyType, shape.KeyType)
            .AddBigEndian(SetKeyLength, shape.KeyBytes)
            .AddBigEndian(SetId, number);
        if (shape.Value != SetValue.None)
        {
            set.AddBigEndian(SetDataType, shape.Value == SetValue.Verdict ? SetShape.VerdictType : shape.ValueType);
        }

        _messages.Add(shape.Value == SetValue.Bytes ? set.AddBigEndian(SetDataLength, shape.ValueBytes) : set);
        return this;
    }

    public RuleBatch Add(string set, IEnumerable<SetElement> elements) => Elements(NewElement, FlagCreate, set, elements);

    /// <summary>Deletes elements. All of them must exist.</summary>
    public RuleBatch Delete(string set, IEnumerable<SetElement> elements) => Elements(DeleteElement, 0, set, elements);

    /// <summary>Applies the batch in the calling thread's namespace.</summary>
    /// <exception cref="NetlinkException">The kernel refused the batch. Nothing was applied.</exception>
    public void Apply(string what)
    {
        if (IsEmpty)
        {
            return;
        }

        var netlink = new NetlinkSocket(NetlinkNetfilter);
        try
        {
            netlink.AllowLargeBatches();
            Apply(netlink, what);
        }
        finally
        {
            NetlinkClosing.Close(netlink);
        }
    }

    /// <summary>Applies the batch in the socket's namespace. The socket is unusable after an error.</summary>
    /// <exception cref="NetlinkException">The kernel refused the batch. Nothing was applied.</exception>
    public void Apply(NetlinkSocket netlink, string what)
    {
        if (IsEmpty)
        {
            return;
        }

        _messages[^1].Acknowledged();
        netlink.Batch([Mark(BatchBegin), .. _messages, Mark(BatchEnd)], what);
    }

    private RuleBatch Elements(ushort type, ushort flags, string set, IEnumerable<SetElement> elements)
    {
        foreach (var chunk in elements.Chunk(ElementsPerMessage))
        {
            var message = Message(type, flags).Add(ElementsTable, table).Add(ElementsSet, set).Nest(ElementsList | NestedBit);
            foreach (var element in chunk)
            {
                message.Nest(ListElement | NestedBit).Nest(ElementKey | NestedBit).Add(DataValue, element.Key).End();
                if (element.Chain is { } chain)
                {
                    message
                        .Nest(ElementData | NestedBit)
                        .Nest(DataVerdict | NestedBit)
                        .AddBigEndian(VerdictCode, GotoVerdict)
                        .Add(VerdictChain, chain)
                        .End()
                        .End();
                }
                else if (element.Value is { } value)
                {
                    message.Nest(ElementData | NestedBit).Add(DataValue, value).End();
                }

                message.End();
            }

            _messages.Add(message.End());
        }

        return this;
    }

    private NetlinkRequest Message(ushort type, ushort flags)
    {
        var message = new NetlinkRequest(type, flags, NetfilterHeaderBytes);
        message.Fixed[0] = family;
        return message;
    }

    /// <summary>
    /// Builds the message that begins or ends a batch. The last two bytes of struct nfgenmsg are the subsystem,
    /// big-endian.
    /// </summary>
    private static NetlinkRequest Mark(ushort type)
    {
        var message = new NetlinkRequest(type, 0, NetfilterHeaderBytes);
        BinaryPrimitives.WriteUInt16BigEndian(message.Fixed[2..], RulesSubsystem);
        return message;
    }
}
