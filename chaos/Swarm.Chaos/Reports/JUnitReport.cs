using System.Globalization;
using System.Text;
using System.Xml;
using Swarm.Chaos.Checkers;

namespace Swarm.Chaos.Reports;

/// <summary>
/// Writes the report in the format of JUnit, which CI servers display: a test suite for the run, with a test for each
/// property. An unknown verdict is an error, a violated one a failure.
/// </summary>
public static class JUnitReport
{
    public static string Write(RunReport report)
    {
        var text = new StringBuilder();
        using (var xml = XmlWriter.Create(text, new XmlWriterSettings { Indent = true, OmitXmlDeclaration = true }))
        {
            Write(report, xml);
        }

        return text.ToString();
    }

    private static void Write(RunReport report, XmlWriter xml)
    {
        var seconds = (report.End - report.FaultsFrom).TotalSeconds.ToString("0.000", CultureInfo.InvariantCulture);
        xml.WriteStartElement("testsuite");
        xml.WriteAttributeString("name", ReportText.Printable($"{report.Scenario}, seed {report.Seed}"));
        xml.WriteAttributeString("tests", Count(report, _ => true));
        xml.WriteAttributeString("failures", Count(report, f => f.Verdict == Verdict.Violated));
        xml.WriteAttributeString("errors", Count(report, f => f.Verdict == Verdict.Unknown));
        xml.WriteAttributeString("time", seconds);
        foreach (var finding in report.Findings)
        {
            xml.WriteStartElement("testcase");
            xml.WriteAttributeString("classname", ReportText.Printable(report.Scenario));
            xml.WriteAttributeString("name", ReportText.Printable(finding.Property));
            if (finding.Verdict != Verdict.Held)
            {
                xml.WriteStartElement(finding.Verdict == Verdict.Violated ? "failure" : "error");
                xml.WriteAttributeString("message", ReportText.Printable(finding.Summary));
                xml.WriteString(
                    ReportText.Printable(
                        string.Join('\n', finding.Details.Concat(report.Repeats.Select(command => $"repeat with: {command}")))
                    )
                );
                xml.WriteEndElement();
            }

            xml.WriteEndElement();
        }

        string?[] notes = [report.Headline?.Title, .. report.Headline?.Body ?? [], report.Gaps];
        xml.WriteElementString("system-out", ReportText.Printable(string.Join('\n', notes.OfType<string>())));
        xml.WriteEndElement();
    }

    private static string Count(RunReport report, Func<Finding, bool> which) =>
        report.Findings.Count(which).ToString(CultureInfo.InvariantCulture);
}
