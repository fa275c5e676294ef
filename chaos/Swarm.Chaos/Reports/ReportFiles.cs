using System.Text.Json;

namespace Swarm.Chaos.Reports;

/// <summary>Writes the files of a report: the verdicts in three formats, every operation, and the application's logs.</summary>
public static class ReportFiles
{
    internal const string ApplicationLog = "application.log";

    public static string Folder(string root, string scenario, long seed) => Path.Combine(root, $"{scenario}-{seed}");

    public static string Json(RunReport report) => JsonSerializer.Serialize(report, ReportJson.Default.RunReport);

    public static void Write(string folder, RunReport report)
    {
        Directory.CreateDirectory(folder);
        File.WriteAllText(Path.Combine(folder, "report.json"), Json(report));
        File.WriteAllText(Path.Combine(folder, "junit.xml"), JUnitReport.Write(report));
        File.WriteAllText(Path.Combine(folder, "report.html"), HtmlReport.Write(report));
        File.WriteAllLines(
            Path.Combine(folder, "history.jsonl"),
            report.Operations.Select(o => JsonSerializer.Serialize(o, HistoryJson.Default.Operation))
        );
        if (report.Tasks.Count > 0)
        {
            WriteLog(Path.Combine(folder, "logs"), Chronicle.Of(report));
        }
    }

    /// <summary>Replaces the report of an earlier run, and removes its logs.</summary>
    internal static void Replace(string folder, RunReport report)
    {
        var logs = new DirectoryInfo(Path.Combine(folder, "logs"));
        foreach (var log in logs.Exists ? logs.GetFiles("*.log") : [])
        {
            log.Delete();
        }

        Write(folder, report);
    }

    /// <summary>Returns the path of the file.</summary>
    internal static string WriteLog(string folder, IEnumerable<ChronicleLine> lines)
    {
        var path = Path.Combine(folder, ApplicationLog);
        Directory.CreateDirectory(folder);
        File.WriteAllLines(path, lines.Select(line => ReportText.Printable($"{line}")));
        return path;
    }
}
