using System.Globalization;
using System.Text;
using System.Xml;
using Swarm.Chaos.Checkers;
using Swarm.Model;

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
        xml.WriteAttributeString("name", Printable($"{report.Scenario}, seed {report.Seed}"));
        xml.WriteAttributeString("tests", Count(report, _ => true));
        xml.WriteAttributeString("failures", Count(report, f => f.Verdict == Verdict.Violated));
        xml.WriteAttributeString("errors", Count(report, f => f.Verdict == Verdict.Unknown));
        xml.WriteAttributeString("time", seconds);
        foreach (var finding in report.Findings)
        {
            xml.WriteStartElement("testcase");
            xml.WriteAttributeString("classname", Printable(report.Scenario));
            xml.WriteAttributeString("name", Printable(finding.Property));
            if (finding.Verdict != Verdict.Held)
            {
                xml.WriteStartElement(finding.Verdict == Verdict.Violated ? "failure" : "error");
                xml.WriteAttributeString("message", Printable(finding.Summary));
                xml.WriteString(Printable(string.Join('\n', finding.Details.Append($"repeat with: {report.Command}"))));
                xml.WriteEndElement();
            }

            xml.WriteEndElement();
        }

        xml.WriteEndElement();
    }

    /// <summary>
    /// Commands and their output may contain characters that XML 1.0 does not allow (section 2.2), such as the escapes of colours.
    /// Enumerating runes replaces halves of surrogate pairs.
    /// </summary>
    private static string Printable(string text) =>
        string.Concat(TerminalText.PrintableLines(text).EnumerateRunes().Where(letter => letter.Value is not (0xFFFE or 0xFFFF)));

    private static string Count(RunReport report, Func<Finding, bool> which) =>
        report.Findings.Count(which).ToString(CultureInfo.InvariantCulture);
}
