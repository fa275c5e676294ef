namespace Swarm.Cli;

/// <summary>Completion scripts. Each calls the hidden command __complete for candidates.</summary>
internal static class CompletionScripts
{
    public const string Command = "completion",
        Hidden = "__complete";

    /// <exception cref="CommandException">There is no script for the shell.</exception>
    public static string For(string shell, string program) =>
        shell switch
        {
            "bash" => $$"""
                _{{program}}_complete() {
                    local names name
                    mapfile -t names < <({{program}} __complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null | sed '/^:[0-9]*$/d; s/\t.*//')
                    COMPREPLY=()
                    for name in "${names[@]}"; do
                        printf -v name %q "$name"
                        COMPREPLY+=("$name")
                    done
                    [ ${#COMPREPLY[@]} -gt 0 ] || compopt -o default
                }
                complete -F _{{program}}_complete {{program}}
                """,
            "zsh" => $$"""
                #compdef {{program}}
                _{{program}}() {
                    local -a found
                    found=("${(@f)$({{program}} __complete "${(@)words[2,CURRENT]}" 2>/dev/null |
                        sed '/^:[0-9]*$/d; s/[\\:]/\\&/g; s/\t/:/')}")
                    if [ -n "$found" ]; then _describe {{program}} found; else _files; fi
                }
                compdef _{{program}} {{program}}
                """,
            "fish" => $$"""
                function __{{program}}_complete
                    set -l words (commandline -opc) (commandline -ct)
                    {{program}} __complete $words[2..-1] 2>/dev/null | string match -rv '^:[0-9]+$'
                end
                complete -c {{program}} -a '(__{{program}}_complete)'
                """,
            _ => throw new CommandException($"no completion for the shell \"{shell}\": use bash, zsh or fish"),
        };
}
