using Deque.AxeCore.Commons;
using PuppeteerSharp;

namespace Swarm.EndToEnd.WebPage;

/// <summary>What the tests do on an open page.</summary>
internal static class Browsing
{
    private const string SeriousViolations = """
        axe.run().then(({ violations }) => violations
            .filter(({ impact }) => impact === 'serious' || impact === 'critical')
            .map(({ id, nodes }) => `${location.pathname.split('/').slice(2).join('/')}: ${id}: ${nodes[0].html}`))
        """;

    extension(IPage page)
    {
        /// <summary>An update may remove an element, so one call must find the link and click it.</summary>
        internal async Task FollowAsync(string selector)
        {
            await page.UntilAsync("at => document.querySelector(at)", selector);
            var click = page.EvaluateFunctionAsync("at => document.querySelector(at).click()", selector);
            await Task.WhenAll(page.WaitForNavigationAsync(), click);
        }

        /// <summary>Opens a path below the session's home.</summary>
        internal async Task VisitAsync(string path) => await page.GoToAsync(await page.ValueAsync<string>("document.baseURI") + path);

        /// <summary>A terminal draws some spaces as no-break spaces.</summary>
        internal Task UntilTextAsync(string selector, string text) =>
            page.UntilAsync(
                "(at, text) => document.querySelector(at)?.textContent.replaceAll('\\xa0', ' ').includes(text)",
                selector,
                text
            );

        internal async Task UntilAsync(string condition, params object[] arguments)
        {
            if (await Record.ExceptionAsync(() => page.WaitForFunctionAsync(condition, arguments)) is { } missing)
            {
                var text = await page.ValueAsync<string>("document.body.innerText.replaceAll('\\n', ' ').slice(0, 3000)");
                Assert.Fail($"{missing.Message}: {condition} {string.Join(", ", arguments)}\nThe page shows: {text}");
            }
        }

        internal Task<T> ValueAsync<T>(string expression) => page.EvaluateExpressionAsync<T>(expression);

        /// <summary>Returns what axe-core calls serious or critical.</summary>
        internal async Task<string[]> ViolationsAsync()
        {
            await page.EvaluateExpressionAsync(new BundledAxeScriptProvider().GetScript());
            return await page.ValueAsync<string[]>(SeriousViolations);
        }
    }
}
