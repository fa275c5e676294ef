namespace Swarm.Ui.Pages;

/// <summary>The frame of all pages, and the login.</summary>
internal static class Layout
{
    private static readonly (string Path, string Name)[] Sections =
    [
        ("", "Cluster"),
        ("services", "Services"),
        ("nodes", "Nodes"),
        ("raft", "Raft"),
        ("volumes", "Volumes"),
        ("data", "Data"),
        ("sites", "Sites"),
        ("reports", "Chaos"),
    ];

    /// <param name="home">The path from which all links start.</param>
    internal static Html Of(Page page, Snapshot snapshot, string home, bool isReadOnly)
    {
        var links = Sections.Select(section =>
            Html.Of($"""<a href="./{section.Path}" aria-current="{(section.Path == page.Section ? "page" : "false")}">{section.Name}</a>""")
        );
        return Document(
            page.Title,
            home,
            $"""
            <header><nav>{links}</nav><form method="post" action="logout"><button>Log out</button></form></header>
            <main>
            <p id="offline" class="banner outdated" role="alert" hidden>
            The manager has not answered since <time>{Parts.Time(snapshot.Now)}</time>, and this page shows the state of that time. It
            recovers by itself, but needs a reload if the browser has warned of its certificate. For a link to another manager, run
            <code>swarm ui</code> there.
            </p>
            <h1>{page.Title} <small>{(isReadOnly ? "read-only" : "")}</small></h1>
            <div id="live" data-query="{page.Query}">{page.Render(snapshot)}</div>
            {page.Fixed}
            </main>
            """
        );
    }

    internal static Html Login(string problem) =>
        Document(
            "Log in",
            "/",
            $"""
            <main class="login">
            <h1>Swarm</h1>
            <p>Run <code>swarm ui</code> on a manager. Open the link that it prints, or paste the link here.</p>
            <form id="login" class="line" method="post" action="/">
            <input name="code" type="password" aria-label="Link or code" autocomplete="off" required autofocus><button>Log in</button>
            </form>
            <p class="bad" role="alert">{problem}</p>
            </main>
            """
        );

    private static Html Document(string title, string home, Html body) =>
        $"""
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>{title} · Swarm</title>
            <base href="{home}">
            <link rel="icon" href="/icon.svg">
            <link rel="stylesheet" href="/page.css">
            <script type="module" src="/page.js"></script>
            {body}
            </html>
            """;
}
