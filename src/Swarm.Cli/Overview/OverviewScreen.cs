using System.Text;
using Swarm.Api.Wire;
using Swarm.Model;

namespace Swarm.Cli.Overview;

/// <summary>The state of the live `swarm top`, and its picture in ECMA-48 control sequences. Not thread-safe.</summary>
internal sealed class OverviewScreen
{
    private const string Keys = "q quit   arrows, space, b scroll   sort by: n name, c CPU, m memory, r restarts";

    /// <summary>The summary above the tables and the keys below them.</summary>
    private const int FixedRows = 2;

    private const int SidewaysStep = 20;

    private OverviewOrder _order;
    private int _top;
    private int _left;
    private int _page = 1;

    internal ClusterOverview? Cluster { get; set; }

    /// <summary>Why <see cref="Cluster"/> is no longer updated, or <c>null</c>.</summary>
    internal string? Problem { get; set; }

    /// <summary>Handles what the terminal has sent. Returns false if the user wants to quit.</summary>
    internal bool Press(string input)
    {
        for (var i = 0; i < input.Length; i++)
        {
            var key = input[i].ToString();
            if (input.AsSpan(i) is ['\e', '[' or 'O', .. var rest] && rest.IndexOfAnyInRange('@', '~') is >= 0 and var end)
            {
                key = "\e" + rest[..(end + 1)].ToString();
                i += end + 2;
            }

            if (key is "q" or "\x03" or "\x04")
            {
                return false;
            }

            Apply(key);
        }

        return true;
    }

    /// <summary>Returns what replaces the whole screen. Each line is overwritten in place, so nothing flickers.</summary>
    internal string Draw(int rows, int columns)
    {
        var lines = Cluster is null ? [] : OverviewText.Tables(Cluster, _order);
        if (_left == 0 && lines.Exists(line => line.Text.Length > columns))
        {
            lines.InsertRange(0, OverviewText.Problems(Cluster!, columns));
        }

        _page = Math.Max(1, rows - FixedRows);
        _top = Math.Clamp(_top, 0, Math.Max(0, lines.Count - _page));
        _left = Math.Clamp(_left, 0, Math.Max(0, lines.Select(line => line.Text.Length).DefaultIfEmpty().Max() - columns));
        var screen = new StringBuilder();
        var title =
            Problem is not null ? TerminalText.Printable($"Reconnecting: {Problem}")
            : Cluster is not null ? OverviewText.Summary(Cluster)
            : "";
        Row(1, "1", title);
        for (var i = 0; i < _page; i++)
        {
            var line = _top + i < lines.Count ? lines[_top + i] : new OverviewLine("");
            var text = line.Text[Math.Min(_left, line.Text.Length)..];
            Row(i + 2, StyleOf(line), line.IsHeading ? text.PadRight(columns) : text);
        }

        Row(_page + FixedRows, "2", lines.Count > _page ? $"{_top + 1}-{_top + _page}/{lines.Count}   {Keys}" : Keys);
        return screen.ToString();

        void Row(int row, string style, string text) =>
            screen.Append($"\e[{row}H\e[K\e[{style}m").Append(text.AsSpan(0, Math.Min(columns, text.Length))).Append("\e[0m");
    }

    private static string StyleOf(OverviewLine line) =>
        line switch
        {
            { IsHeading: true } => "7",
            { IsProblem: true } => "31",
            _ => "0",
        };

    private void Apply(string key)
    {
        _order = key switch
        {
            "n" => OverviewOrder.Name,
            "c" => OverviewOrder.Cpu,
            "m" => OverviewOrder.Memory,
            "r" => OverviewOrder.Restarts,
            _ => _order,
        };
        _top += key switch
        {
            "\eA" or "k" => -1,
            "\eB" or "j" => 1,
            "\e5~" or "b" => -_page,
            "\e6~" or " " => _page,
            _ => 0,
        };
        _left += key switch
        {
            "\eD" => -SidewaysStep,
            "\eC" => SidewaysStep,
            _ => 0,
        };
    }
}
