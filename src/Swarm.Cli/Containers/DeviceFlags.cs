using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

/// <summary>Reads the flags for devices: --device, --gpus, and the weights and limits of block devices.</summary>
internal sealed class DeviceFlags(FlagSet flags)
{
    private readonly Flag<IReadOnlyList<string>> _devices = flags.List("device", null, "Add a device of the host, or a CDI device");
    private readonly Flag<IReadOnlyList<string>> _rules = flags.List(
        "device-cgroup-rule",
        null,
        "Add a rule to the allowed devices",
        check: Checks.DeviceRule
    );
    private readonly Flag<IReadOnlyList<string>> _weights = flags.List(
        "blkio-weight-device",
        null,
        "Relative weight of block I/O of a device, as PATH:WEIGHT",
        check: text => Weight(text)
    );
    private readonly Flag<IReadOnlyList<string>> _readBps = flags.List(
        "device-read-bps",
        null,
        "Limit bytes read per second from a device, as PATH:RATE",
        check: text => Bytes(text)
    );
    private readonly Flag<IReadOnlyList<string>> _readIops = flags.List(
        "device-read-iops",
        null,
        "Limit reads per second from a device, as PATH:RATE",
        check: text => Operations(text)
    );
    private readonly Flag<IReadOnlyList<string>> _writeBps = flags.List(
        "device-write-bps",
        null,
        "Limit bytes written per second to a device, as PATH:RATE",
        check: text => Bytes(text)
    );
    private readonly Flag<IReadOnlyList<string>> _writeIops = flags.List(
        "device-write-iops",
        null,
        "Limit writes per second to a device, as PATH:RATE",
        check: text => Operations(text)
    );
    private readonly Flag<IReadOnlyList<string>> _gpus = flags.List(
        "gpus",
        null,
        "GPU devices to add: all, a number, or device=ID",
        "gpu-request",
        text => Gpus(text)
    );

    /// <exception cref="CommandException">A flag is malformed.</exception>
    public HostConfig AddTo(HostConfig config)
    {
        var cdi = _devices.Value.Where(IsCdi).ToList();
        var requests = _gpus.Value.Select(Gpus).ToList();
        if (cdi.Count > 0)
        {
            requests.Add(new DeviceRequest { Driver = "cdi", DeviceIDs = cdi });
        }

        return config with
        {
            Devices = [.. _devices.Value.Where(device => !IsCdi(device)).Select(Device)],
            DeviceCgroupRules = _rules.Value.Count > 0 ? _rules.Value : null,
            DeviceRequests = requests.Count > 0 ? requests : null,
            BlkioWeightDevice = [.. _weights.Value.Select(Weight)],
            BlkioDeviceReadBps = [.. _readBps.Value.Select(Bytes)],
            BlkioDeviceReadIOps = [.. _readIops.Value.Select(Operations)],
            BlkioDeviceWriteBps = [.. _writeBps.Value.Select(Bytes)],
            BlkioDeviceWriteIOps = [.. _writeIops.Value.Select(Operations)],
        };
    }

    /// <summary>Whether the text is the fully qualified name of a CDI device: vendor.com/class=name.</summary>
    private static bool IsCdi(string device) =>
        device.IndexOf('=') is > 0 and var equals && device.IndexOf('/') is > 0 and var slash && slash < equals;

    /// <summary>Reads HOST[:CONTAINER][:MODES].</summary>
    private static DeviceMapping Device(string text)
    {
        var (host, container, modes) = text.Split(':') switch
        {
            [var path] => (path, path, "rwm"),
            [var path, var last] when AreModes(last) => (path, path, last),
            [var path, var inside] => (path, inside, "rwm"),
            [var path, var inside, var last] when AreModes(last) => (path, inside, last),
            _ => ("", "", ""),
        };
        if (host.Length == 0 || !container.StartsWith('/'))
        {
            throw new CommandException($"invalid device specification: {text}: use /dev/HOST[:/dev/CONTAINER][:rwm]");
        }

        return new DeviceMapping
        {
            PathOnHost = host,
            PathInContainer = container,
            CgroupPermissions = modes,
        };

        static bool AreModes(string modes) => modes.Length > 0 && modes.All("rwm".Contains) && modes.Distinct().Count() == modes.Length;
    }

    private static DeviceRequest Gpus(string text)
    {
        var fields = Csv.Pairs(text)
            .ConvertAll(field => field.Value is null ? (Name: "count", Value: field.Name) : (field.Name, field.Value));
        Checks.Require(fields.DistinctBy(field => field.Name).Count() == fields.Count, "each gpu request key can be specified only once");
        var request = new DeviceRequest
        {
            Count = fields.Exists(field => field.Name == "device") ? 0 : 1,
            Capabilities =
            [
                ["gpu"],
            ],
        };
        foreach (var (name, value) in fields)
        {
            request = name switch
            {
                "count" => request with { Count = value == "all" ? -1 : (int)Values.Integer(value, "int32") },
                "device" => request with { DeviceIDs = value.Trim('"').Split(',') },
                "driver" => request with { Driver = value },
                "capabilities" => request with
                {
                    Capabilities =
                    [
                        [.. value.Trim('"').Split(','), "gpu"],
                    ],
                },
                "options" => request with { Options = Values.Map(Csv.Fields(value)) },
                _ => throw new FormatException($"unexpected key '{name}' in '{name}={value}'"),
            };
        }

        return request;
    }

    private static WeightDevice Weight(string text)
    {
        var (path, number) = Split(text);
        var weight = (int)Values.Integer(number, "uint16");
        Checks.Require(weight is 0 or (>= 10 and <= 1000), $"invalid weight for device: {text}");
        return new WeightDevice { Path = path, Weight = weight };
    }

    private static ThrottleDevice Bytes(string text)
    {
        var (path, rate) = Split(text);
        return new ThrottleDevice { Path = path, Rate = (ulong)Values.Size(rate) };
    }

    private static ThrottleDevice Operations(string text)
    {
        var (path, rate) = Split(text);
        return new ThrottleDevice { Path = path, Rate = (ulong)Values.Integer(rate, "uint") };
    }

    private static (string Path, string Number) Split(string text)
    {
        var colon = text.LastIndexOf(':');
        var isValid = colon > 0 && text.StartsWith("/dev/", StringComparison.Ordinal);
        Checks.Require(isValid, $"invalid value for a block device: {text}: use /dev/NAME:NUMBER");
        return (text[..colon], text[(colon + 1)..]);
    }
}
