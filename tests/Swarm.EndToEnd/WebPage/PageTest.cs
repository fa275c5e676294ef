using PuppeteerSharp;
using Swarm.Api.Wire;
using Swarm.Lab.Network;

namespace Swarm.EndToEnd.WebPage;

/// <summary>Switches the page of a lab on, publishes it at m1, and opens it in Chromium.</summary>
public abstract class PageTest(LabFixture lab) : IAsyncLifetime
{
    /// <summary>Creates a service that stops at once.</summary>
    protected static readonly string[] Create = ["service", "create", "--detach", "--stop-signal=KILL"];

    private int _port;
    private IBrowser? _browser;

    protected LabFixture Fixture => lab;

    protected string Root => $"https://127.0.0.1:{_port}/";

    /// <summary>Logs in once.</summary>
    protected string Code { get; private set; } = "";

    /// <summary>The errors of scripts, and the violations of the Content-Security-Policy.</summary>
    protected List<string> Problems { get; } = [];

    public async ValueTask InitializeAsync()
    {
        _port = Testing.FreePorts.Take();
        await lab.Lab.PublishAsync([new PublishedPort(_port, 9443) { Node = "m1" }], CancellationToken.None);
        using var client = lab.Lab.Connect("m1");
        Code = (await client.EnableUiAsync(new UiSpec(), LabFixture.Soon())).Code;
    }

    public async ValueTask DisposeAsync()
    {
        await (_browser?.DisposeAsync() ?? ValueTask.CompletedTask);
        await lab.Lab.UnpublishAsync([.. lab.Lab.Record.Ports.Select(port => port.Port)], CancellationToken.None);
        await lab.MakeWholeAsync();
        using var client = lab.Lab.Connect("m1");
        await client.DisableUiAsync(LabFixture.Soon());
        GC.SuppressFinalize(this);
    }

    /// <summary>Starts a browser that reaches only this machine, and logs in. The browser's sandbox does not work for root.</summary>
    /// <param name="onlyKey">The digest of the only key that it accepts, as after a click through its warning.</param>
    protected async Task<IPage> OpenAsync(int width = 1200, string? onlyKey = null)
    {
        _browser = await Puppeteer.LaunchAsync(
            new LaunchOptions
            {
                ExecutablePath = Testing.Requires.Program("chromium"),
                AcceptInsecureCerts = onlyKey is null,
                Timeout = 120_000,
                DefaultViewport = new ViewPortOptions { Width = width, Height = 740 },
                Args =
                [
                    "--disable-gpu",
                    "--host-resolver-rules=\"MAP * ~NOTFOUND, EXCLUDE 127.0.0.1\"",
                    $"--ignore-certificate-errors-spki-list={onlyKey}",
                    .. Environment.IsPrivilegedProcess ? ["--no-sandbox"] : Array.Empty<string>(),
                ],
            }
        );
        var page = await _browser.NewPageAsync();
        page.DefaultTimeout = 120_000 * Waiting.Slowness;
        page.PageError += (_, error) => Problems.Add(error.Message);
        page.Console += (_, line) => Problems.AddRange(line.Message.Type == ConsoleType.Error ? [line.Message.Text] : []);
        await page.GoToAsync($"{Root}#{Code}");
        await page.WaitForSelectorAsync("#live");
        return page;
    }

    /// <summary>Runs our own client, and returns its output.</summary>
    protected async Task<string> SwarmAsync(string node, params string[] arguments)
    {
        var result = await Shell.RunAsync(LabFixture.Binary, arguments, ("DOCKER_HOST", lab.Lab.Paths(node).DockerHost));
        Assert.True(result.ExitCode == 0, $"{result}");
        return result.Output;
    }

    protected static HttpClient NewClient(Action<System.Security.Cryptography.X509Certificates.X509Certificate>? sees = null)
    {
        var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) =>
        {
            sees?.Invoke(certificate!);
            return certificate is not null;
        };
        return new(handler);
    }
}
