using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Guards;

/// <summary>A staging site through its releases. The visitors are the nodes m1 and w1, and each calls the other.</summary>
public sealed class PrivateSiteTests : IAsyncLifetime
{
    private const string Project = """
        services:
          web:
            image: busybox
            command: [sh, -c, '${CRASH:-} echo release ${RELEASE:-1} > index.html; exec httpd -f']
            stop_signal: SIGKILL
            ports: [8080:80]
            deploy:
              update_config: {monitor: 2s, failure_action: rollback}
              rollback_config: {monitor: 1ms}
              restart_policy: {delay: 100ms}
              labels:
                swarm.http: staging.test
                # swarm.http.users: staff
                # swarm.ingress.allow: ${OFFICE}
        secrets: {staff: {file: staff.txt}}
        """;

    private const string Deploy = "swarm stack deploy --detach=false --resolve-image never shop";

    private readonly ScriptedLab _lab = new();

    public async ValueTask InitializeAsync()
    {
        await _lab.UpAsync(managers: 1, workers: 1);
        await File.WriteAllTextAsync($"{_lab.Folder}/compose.yaml", Project);
        await File.WriteAllTextAsync($"{_lab.Folder}/staff.txt", "\uFEFF# the team\r\nann:first-password\r\n");
        await File.WriteAllTextAsync($"{_lab.Folder}/.env", $"OFFICE={_lab.AddressOf("m1")}");
    }

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task Site_stays_private_through_rollbacks_and_a_restart_without_a_manager()
    {
        await _lab.RunAsync(Deploy);
        await _lab.ExpectAsync(Visit(), "release 1");

        // The release that brings the protection fails, and the automatic rollback keeps the protection.
        await _lab.RefuseAsync($"sed -i 's/# swarm.http/swarm.http/' compose.yaml; {Deploy}", "port 8080/tcp leads past the protection");
        await _lab.RefuseAsync($"sed -i 's/# swarm/swarm/' compose.yaml; OFFICE=none CRASH='exit 1;' {Deploy}", "rolled back");
        await _lab.ExpectAsync(Visit("ann:first-password"), "release 1");
        await _lab.ExpectAsync(Visit(), "needs a name and a password");

        await _lab.RunAsync($"echo ann:second-password > staff.txt; RELEASE=2 {Deploy}");
        await _lab.ExpectAsync(Visit("ann:second-password"), "release 2");
        await _lab.RunAsync("swarm stack rollback shop");
        await _lab.ExpectAsync(Visit("ann:second-password"), "release 1");
        await _lab.ExpectAsync(Visit("ann:first-password"), "needs a name and a password");
        await _lab.ExpectAsync("swarm proxy ls", "users of shop_staff.2");
        await _lab.ExpectAsync("swarm audit --node w1", "site login", "user ann");
        await _lab.ExpectAsync(Port(from: "m1", to: "w1"), "release 1");
        await _lab.RefuseAsync(Port(from: "w1", to: "m1"), "timed out");
        Assert.Equal("", await _lab.RunAsync("within w1 'grep -rls -e -password . || true'; lab logs w1 | grep -e -password || true"));

        await _lab.RunAsync($"OFFICE=192.0.2.1 {Deploy}");
        await _lab.ExpectAsync(Port(from: "m1", to: "w1"), "timed out");
        await _lab.RunAsync("lab kill --daemon-only m1 w1; lab restart w1");
        await _lab.ExpectAsync("on w1 info -f {{.Name}}", "w1");
        await _lab.RefuseAsync(Port(from: "m1", to: "w1"), "timed out");
        await _lab.RefuseAsync(Visit(), "Couldn't connect");

        await _lab.RunAsync("lab restart m1; sed -i '/users\\|allow/d' compose.yaml");
        await _lab.ExpectAsync($"{Deploy} --dry-run || true", "staging.test would lose the protection of swarm.http.users");
    }

    private string Visit(string? login = null) =>
        $"lab shell m1 curl -sSk --noproxy '*' --resolve staging.test:443:{_lab.AddressOf("w1")} {(login is null ? "" : $"-u {login}")} "
        + "https://staging.test/";

    private string Port(string from, string to) => $"lab shell {from} curl -sS -m 2 --noproxy '*' {_lab.AddressOf(to)}:8080/";
}
