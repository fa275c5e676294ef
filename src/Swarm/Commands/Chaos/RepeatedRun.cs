using Swarm.Chaos;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Reports;

namespace Swarm.Commands.Chaos;

/// <summary>Runs a scenario several times, each time in a new lab, because lost data or a broken pool would spoil the next try.</summary>
internal sealed class RepeatedRun(int repeats, ReportFolder folder, Action<string> say)
{
    private readonly List<RunReport> _reports = [];

    private bool HasBroken => _reports.Exists(report => report.Verdict == Verdict.Violated);

    /// <summary>Returns the first of the worst reports, which also says how often the application broke.</summary>
    public async Task<RunReport> RunAsync(Func<Task<RunReport>> run)
    {
        if (repeats == 1)
        {
            return await run();
        }

        try
        {
            while (_reports.Count < repeats)
            {
                var report = await run();
                if (_reports.TrueForAll(earlier => earlier.Verdict < report.Verdict))
                {
                    folder.Save();
                }

                _reports.Add(report);
                say($"run {_reports.Count} of {repeats}: {TextReport.Word(report.Verdict)}");
            }
        }
        catch (RunException e) when (HasBroken)
        {
            say($"run {_reports.Count + 1} could not be carried out: {e.Message}");
        }
        catch (Exception) when (HasBroken)
        {
            Conclude(); // an interruption must not hide a violation
            throw;
        }

        return Conclude();
    }

    private RunReport Conclude()
    {
        var worst = _reports.MaxBy(report => report.Verdict)!;
        var counts = _reports.CountBy(report => report.Verdict).ToDictionary();
        var doubts = counts.TryGetValue(Verdict.Unknown, out var unknown) ? $", and the verdict of {unknown} is unknown" : "";
        var summary = $"it broke in {counts.GetValueOrDefault(Verdict.Violated)} of {_reports.Count} runs{doubts}";
        worst = worst with { Findings = [.. worst.Findings, new Finding("the repeats", worst.Verdict, summary, [])] };
        folder.RestoreSaved();
        ReportFiles.Write(folder.Location, worst);
        return worst;
    }
}
