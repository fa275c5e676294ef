using Swarm.Api.Wire;

namespace Swarm.Cli.Services;

/// <summary>Flags that change a service's spec. A flag that is not given leaves its part as it is.</summary>
internal sealed class SpecFlags(FlagSet flags)
{
    private readonly List<Func<ServiceSpec, ServiceSpec>> _changes = [];

    public FlagSet Set => flags;

    /// <summary>Applies the flags that were given, in the order in which they were declared.</summary>
    /// <exception cref="FormatException">A value is malformed.</exception>
    public ServiceSpec Apply(ServiceSpec spec) => _changes.Aggregate(spec, (changed, change) => change(changed));

    public void Text(string name, char? shorthand, string help, Func<ServiceSpec, string, ServiceSpec> change, string type = "string") =>
        On(flags.Text(name, shorthand, help, type: type), change);

    public void Switch(string name, char? shorthand, string help, Func<ServiceSpec, bool, ServiceSpec> change) =>
        On(flags.Switch(name, shorthand, help), change);

    public Flag List(
        string name,
        char? shorthand,
        string help,
        Func<ServiceSpec, IReadOnlyList<string>, ServiceSpec> change,
        string type = "list",
        Action<string>? check = null
    ) => On(flags.List(name, shorthand, help, type, check), change);

    /// <param name="parse">Throws <see cref="FormatException"/> for an invalid value.</param>
    public void Parsed<T>(string name, string type, string help, Func<string, T> parse, Func<ServiceSpec, T, ServiceSpec> change) =>
        On(flags.Add(new Flag<T>(name, null, type, help, default!, (_, text) => parse(text))), change);

    public void Number(string name, string help, Func<ServiceSpec, ulong, ServiceSpec> change) =>
        Parsed(name, "uint", help, text => (ulong)Values.Integer(text, "uint"), change);

    public void Integer(string name, string help, Func<ServiceSpec, long, ServiceSpec> change) =>
        Parsed(name, "int", help, text => Values.Integer(text), change);

    /// <summary>Adds a change that depends on several flags of <see cref="Set"/>.</summary>
    public void Always(Func<ServiceSpec, ServiceSpec> change) => _changes.Add(change);

    public void Alias(string name, Flag flag) => flags.Alias(name, flag);

    public void Size(string name, string help, Func<ServiceSpec, long, ServiceSpec> change) =>
        On(flags.Size(name, null, help), (spec, value) => change(spec, value!.Value));

    public void Cpus(string name, string help, Func<ServiceSpec, long, ServiceSpec> change) =>
        Parsed(name, "decimal", help, Values.Cpus, change);

    /// <param name="change">Receives nanoseconds.</param>
    public void Duration(string name, string help, Func<ServiceSpec, long, ServiceSpec> change) =>
        Parsed(name, "duration", help, text => Values.Duration(text).Ticks * TimeSpan.NanosecondsPerTick, change);

    private Flag On<T>(Flag<T> flag, Func<ServiceSpec, T, ServiceSpec> change)
    {
        _changes.Add(spec => flag.IsSet ? change(spec, flag.Value) : spec);
        return flag;
    }
}
