using System.CommandLine;

namespace Swarm.Commands.Text;

/// <summary>A command with so many subcommands that its help lists them under several headings.</summary>
internal sealed class SectionedCommand(string name, string description) : Command(name, description)
{
    private readonly Dictionary<Command, string> _sections = [];

    public void AddSection(string title, params IEnumerable<Command> commands)
    {
        foreach (var command in commands)
        {
            Add(command);
            _sections[command] = title;
        }
    }

    public string? SectionOf(Command command) => _sections.GetValueOrDefault(command);
}
