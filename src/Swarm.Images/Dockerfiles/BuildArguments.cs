namespace Swarm.Images.Dockerfiles;

/// <summary>
/// Build arguments as visible to one stage. Values of the client override those of the Dockerfile. A stage sees only
/// arguments it declares, including global ones. Predefined proxy arguments need no declaration.
/// </summary>
public sealed class BuildArguments(IReadOnlyDictionary<string, string?> given, IReadOnlyDictionary<string, string?> global)
{
    private static readonly HashSet<string> Predefined =
    [
        "HTTP_PROXY",
        "http_proxy",
        "HTTPS_PROXY",
        "https_proxy",
        "FTP_PROXY",
        "ftp_proxy",
        "NO_PROXY",
        "no_proxy",
        "ALL_PROXY",
        "all_proxy",
    ];

    private readonly Dictionary<string, string?> _declared = [];

    /// <summary>Arguments that got their value after the variable of the same name. They hide it.</summary>
    private readonly HashSet<string> _hiding = [];

    /// <summary>
    /// BuildKit's rules: the last ARG or ENV that gives a name a value wins, and a default can use the arguments before it on its
    /// line. For the classic builder, ENV always wins.
    /// </summary>
    public bool IsBuildKit { get; init; }

    public IReadOnlyCollection<string> Declared => _declared.Keys;

    public bool IsDeclared(string name) => _declared.ContainsKey(name);

    public static bool IsPredefined(string name) => Predefined.Contains(name);

    /// <summary>Reads the names and defaults that an ARG declares. The default is <c>null</c> if there is none.</summary>
    /// <param name="isOverridden">Returns whether the client set the argument. Its default is then not expanded.</param>
    /// <remarks>Each default is expanded when it is enumerated, so it sees what the caller has declared until then.</remarks>
    /// <exception cref="EngineException">400: a name is missing.</exception>
    public static IEnumerable<KeyValuePair<string, string?>> Read(
        Instruction instruction,
        Func<string, string?> lookup,
        Func<string, bool> isOverridden,
        Dockerfile file
    )
    {
        var words = Words.Split(instruction.Arguments, file.Escape);
        if (words.Count == 0)
        {
            throw EngineException.BadRequest("ARG requires at least one argument");
        }

        return words.Select(word =>
            word.IndexOf('=') switch
            {
                < 0 => KeyValuePair.Create<string, string?>(file.Expand(word, lookup), null),
                0 => throw EngineException.BadRequest("ARG names can not be blank"),
                var equals => WithDefault(file.Expand(word[..equals], lookup), word[(equals + 1)..]),
            }
        );

        KeyValuePair<string, string?> WithDefault(string name, string value) =>
            new(name, isOverridden(name) ? value : file.Expand(value, lookup));
    }

    /// <summary>Returns whether the client set a value, which overrides the Dockerfile's default.</summary>
    public bool IsOverridden(string name) => given.GetValueOrDefault(name) is not null;

    /// <param name="value">The default; <c>null</c> if there is none.</param>
    public void Declare(string name, string? value)
    {
        if (!IsBuildKit)
        {
            _declared[name] = value;
        }
        else if ((given.GetValueOrDefault(name) ?? value ?? global.GetValueOrDefault(name)) is null)
        {
            _declared.TryAdd(name, null);
        }
        else
        {
            _declared[name] = value;
            _hiding.Add(name);
        }
    }

    /// <summary>Returns whether an argument takes precedence over the variable of this name.</summary>
    public bool Hides(string name) => _hiding.Contains(name);

    /// <summary>Records that ENV has set a variable, which takes precedence over earlier arguments.</summary>
    public void Override(string name) => _hiding.Remove(name);

    /// <summary>Copies the declarations of another stage. They hide none of the variables that this stage starts with.</summary>
    public void Inherit(BuildArguments other, DockerfileBudget budget)
    {
        // The copy stays in memory until the build ends.
        budget.Entries(3L * other._declared.Count);
        foreach (var (name, value) in other._declared)
        {
            _declared[name] = value;
        }
    }

    /// <summary>Returns the environment of a RUN step: the variables that no argument hides, and the arguments.</summary>
    public IReadOnlyList<string> AddTo(IReadOnlyList<string> environment) =>
        [.. environment.Where(entry => !Hides(entry.Split('=', 2)[0])), .. NotOverriddenBy(environment, visibleOnly: false)];

    /// <summary>Returns the value of an argument; <c>null</c> if it is not set.</summary>
    public string? Find(string name) =>
        _declared.TryGetValue(name, out var fallback) ? given.GetValueOrDefault(name) ?? fallback ?? global.GetValueOrDefault(name)
        : Predefined.Contains(name) ? given.GetValueOrDefault(name)
        : null;

    /// <summary>Returns NAME=value for every argument that is set and not overridden by the environment.</summary>
    /// <param name="visibleOnly">Excludes predefined arguments that the stage did not declare: they leave no trace in the image.</param>
    public IReadOnlyList<string> NotOverriddenBy(IReadOnlyList<string> environment, bool visibleOnly)
    {
        var taken = environment.Select(entry => entry.Split('=', 2)[0]).Where(name => !Hides(name)).ToHashSet();
        return
        [
            .. _declared
                .Keys.Union(visibleOnly ? [] : given.Keys.Where(Predefined.Contains))
                .Where(name => !taken.Contains(name) && Find(name) is not null)
                .Order(StringComparer.Ordinal)
                .Select(name => $"{name}={Find(name)}"),
        ];
    }
}
