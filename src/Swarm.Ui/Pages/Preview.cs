using System.Security.Cryptography;
using System.Text;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Forecasts;
using Swarm.Store;

namespace Swarm.Ui.Pages;

/// <summary>The dry run of an action.</summary>
/// <param name="Digest">Changes with the sentences, so that a form confirms only those that its user has seen.</param>
internal sealed record Preview(Html Text, string Digest)
{
    internal static async Task<Preview> OfAsync(StoreView view, PlanQueue plans, PageAction action, CancellationToken cancellation)
    {
        if (action.Trial is not { } trial)
        {
            return new(Html.Empty, "");
        }

        try
        {
            return Of(view, await plans.ForecastAsync(view, copy => trial(copy, cancellation), cancellation));
        }
        catch (ControlException refusal)
        {
            // The action itself gets the same refusal.
            return new(ParagraphOf(new(refusal.Message.Split(" desc = ", 2)[^1], IsWarning: true)), "");
        }
    }

    private static Preview Of(StoreView view, Forecast forecast)
    {
        var lines = new ForecastText(view).LinesOf(forecast);

        // A caveat comes and goes with any task that restarts, which must not keep an operator from acting.
        var digest = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines.Select(line => line.Text))));
        var caveats = forecast.Caveats.Select(caveat => new ForecastLine(caveat, IsWarning: true));
        return new(Html.Of($"{lines.Concat(caveats).Select(ParagraphOf)}"), Convert.ToHexStringLower(digest));
    }

    private static Html ParagraphOf(ForecastLine line) =>
        line.IsWarning ? Html.Of($"""<p class="banner">{line.Text}</p>""") : Html.Of($"<p>{line.Text}</p>");
}
