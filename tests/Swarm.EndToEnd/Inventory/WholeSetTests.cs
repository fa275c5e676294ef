namespace Swarm.EndToEnd.Inventory;

/// <summary>A set that succeeds has all data of the inventory, and a restore gives each task data of one moment.</summary>
public sealed class WholeSetTests : IAsyncLifetime
{
    private const string Create = "swarm service create -q --no-resolve-image --stop-signal KILL";
    private const string OnWorker = $"{Create} --constraint node.hostname==w1";

    private readonly ScriptedLab _lab = new();

    private string Disk => $"{_lab.Lab.Paths("w1").Data}/machine";

    public async ValueTask InitializeAsync() => await _lab.UpAsync(managers: 1, workers: 1);

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task Set_has_paths_and_the_volumes_of_nodes_and_of_removed_services()
    {
        await _lab.RunAsync(
            $"""
            mkdir -p {Disk}/srv/up {Disk}/srv/empty; echo setting >{Disk}/srv/conf; chown 70:71 {Disk}/srv/up
            {OnWorker} --name app --mount src=db,dst=/db --mount type=bind,src=/srv/up,dst=/up --mount type=bind,src=/srv/conf,dst=/conf \
                --mount type=bind,src=/srv/empty,dst=/empty busybox sh -c 'cp -n /conf /db/f; cp -n /conf /up/f; sleep 9000'
            {Create} --name each --mode global --mount src=own,dst=/v -e 'NODE={"{{.Node.Hostname}}"}' \
                busybox sh -c 'touch /v/$NODE; sleep 9000'
            {OnWorker} --name gone --mount src=old,dst=/v busybox sh -c 'echo former >/v/f; sleep 9000'
            """
        );
        await _lab.ExpectAsync("swarm node data w1", " own ", " old ", "/srv/up", "/srv/conf", "/srv/empty");
        await _lab.ExpectAsync("swarm node data m1", " own ");
        await _lab.RunAsync("swarm service rm gone");
        await _lab.RunAsync($"swarm alert backup-age 1h; mv {Disk}/srv/conf {Disk}/srv/moved");
        await _lab.RefuseAsync("swarm backup failed/ --all", "not saved: /srv/conf@w1", "--exclude");
        await _lab.ExpectAsync("swarm doctor", "swarm backup");
        await _lab.RunAsync($"mv {Disk}/srv/moved {Disk}/srv/conf");
        Assert.DoesNotContain("WARNING", await _lab.RunAsync("swarm backup b/ --all --keep 1; swarm restore b/ --all --verify"));
        Assert.DoesNotContain("never", await _lab.RunAsync("swarm node data"));

        // The last backup of what is left out outlives its set.
        await _lab.RunAsync(
            "cp -r b first; swarm backup b/ --all --keep 1 --exclude old --exclude /srv/up@w1; ls b/*-old_* b/path-srv-up-*"
        );
        Assert.Contains("path srv-up-", await _lab.RunAsync("swarm backup b/ --list"));
        await _lab.RunAsync("cp -r first mixed; cp b/volume-db_* mixed/volume-db_*");
        await _lab.RefuseAsync("swarm restore mixed/ --all --verify", "not the backup that was saved under this name");

        await _lab.RunAsync($"mv {Disk}/srv/conf {Disk}/srv/moved");
        await _lab.RefuseAsync("ls b >before; swarm backup b/ --all --keep 1", "not saved: /srv/conf@w1", "--exclude");
        await _lab.RunAsync("cd b; ls $(cat ../before)");

        await _lab.UpAsync(managers: 1, workers: 1);
        await _lab.RunAsync($"mkdir -p {Disk}/srv/up; echo other >{Disk}/srv/up/f");
        await _lab.RefuseAsync("swarm restore first/ --all", "/srv/up of the same task has survived");
        await _lab.RefuseAsync("swarm restore first/ --volume /srv/up --alone", "is not empty");
        Assert.Equal("other", await _lab.RunAsync($"cat {Disk}/srv/up/f; rm {Disk}/srv/up/f"));
        await _lab.RunAsync("swarm restore first/ --all; swarm restore first/ --all");
        await _lab.ExpectAsync("swarm exec app sh -c 'cat /db/f /up/f /conf; stat -c %u:%g /up'", "setting\nsetting\nsetting\n70:71");
        Assert.Equal("former\nw1", await _lab.RunAsync("on w1 run --rm -v old:/old -v own:/own busybox sh -c 'cat /old/f; ls /own'"));
    }

    [Fact]
    public async Task Volume_on_a_lost_device_fails_the_restore_until_it_exists_again()
    {
        var createVolume = $"mkdir -p {Disk}/srv/hand/lost+found; on w1 volume create -o type=none -o o=bind -o device=/srv/hand hand";
        await _lab.RunAsync($"{createVolume}; {OnWorker} --name app --mount src=hand,dst=/v busybox sh -c 'echo ran >>/v/f; sleep 9000'");
        await _lab.ExpectAsync("swarm node data w1", " hand ");
        await _lab.RunAsync("swarm backup b/ --all");

        await _lab.UpAsync(managers: 1, workers: 1);
        await _lab.RefuseAsync("swarm restore b/ --all", "had driver options", "not restored: hand@w1");
        await _lab.RunAsync($"{createVolume}; swarm restore b/ --all");
        await _lab.ExpectAsync("swarm exec app cat /v/f", "ran\nran");
    }

    [Fact]
    public async Task Diverged_copy_in_a_set_does_not_displace_the_data_of_its_service()
    {
        await _lab.RunAsync(
            $"""
            {OnWorker} --name db --mount src=vol,dst=/v busybox sleep 9000
            swarm exec db sh -c 'echo old >/v/f'; swarm backup old.backup --volume vol; swarm restore old.backup
            swarm exec db sh -c 'echo latest >/v/f'
            """
        );
        await _lab.ExpectAsync("swarm node data m1", " vol ");
        await _lab.RunAsync("swarm backup b/ --all");

        await _lab.UpAsync(managers: 1, workers: 1);
        await _lab.RefuseAsync("swarm restore old.backup; swarm restore b/ --all", "volume vol on node m1 was not its service's data");
        await _lab.RefuseAsync("swarm restore b/ --all --dry-run", "volume vol on node m1 was not its service's data");
        await _lab.RunAsync("swarm volume rm vol");
        await _lab.RunAsync("swarm restore b/ --all");
        await _lab.ExpectAsync("swarm exec db cat /v/f; swarm run --rm -v vol:/v busybox cat /v/f", "latest\nold");
    }

    [Fact]
    public async Task Services_with_one_name_for_different_volumes_each_get_their_own_data()
    {
        await _lab.RunAsync(
            $"""
            {OnWorker} --name db --mount src=vol,dst=/v busybox sleep 9000
            {Create} --name each --mode global --constraint node.hostname==m1 --mount src=vol,dst=/v busybox sleep 9000
            swarm service update -q --constraint-rm node.hostname==w1 db
            for name in db each; do swarm exec $name sh -c "echo of $name >/v/f"; done
            """
        );
        await _lab.ExpectAsync("swarm node data m1", " vol ");
        await _lab.RunAsync("swarm backup b/ --all");

        await _lab.UpAsync(managers: 1, workers: 1);
        await _lab.RunAsync("swarm restore b/ --all; swarm restore b/ --all");
        await _lab.ExpectAsync("swarm exec db cat /v/f; swarm exec each cat /v/f", "of db\nof each");
    }

    [Fact]
    public async Task Volume_returns_to_the_host_whose_replicas_read_it()
    {
        await _lab.RunAsync(
            $"""
            {OnWorker} --name app --mount src=static,dst=/v busybox sleep 9000
            {OnWorker} --name web --replicas 2 --mount src=static,dst=/v,ro busybox sleep 9000
            swarm service update -q --constraint-rm node.hostname==w1 app
            swarm exec app sh -c 'echo page >/v/f'; swarm backup b/ --all
            """
        );

        await _lab.UpAsync(managers: 1, workers: 1);
        await _lab.RunAsync("swarm restore b/ --all");
        await _lab.ExpectAsync("swarm exec web.1 cat /v/f; swarm exec web.2 cat /v/f; swarm exec app cat /v/f", "page\npage\npage");
    }

    [Fact]
    public async Task Data_of_two_hosts_is_not_mixed_on_one_node()
    {
        await _lab.RunAsync($"{Create} --name each --mode global --mount src=own,dst=/v busybox sh -c 'touch /v/f; sleep 9000'");
        await _lab.ExpectAsync("swarm node data w1", " own ");
        await _lab.ExpectAsync("swarm node data m1", " own ");
        await _lab.RunAsync("swarm backup b/ --all");

        await _lab.UpAsync(managers: 1, workers: 0);
        await _lab.RefuseAsync("swarm restore b/ --all --dry-run", "no node would get own@w1");
        const string restore = "swarm restore b/ --all --node m1";
        await _lab.RefuseAsync($"{restore} || {restore}", "would share one place on node m1", "not restored: own@w1");
    }

    [Fact]
    public async Task Volumes_of_a_task_are_saved_at_one_moment_and_restored_together()
    {
        const string count = "n=0; while :; do n=$((n + 1)); touch /d/$n /e/$n; usleep 2000; done";
        await _lab.RunAsync($"{OnWorker} --name bank --mount src=one,dst=/d --mount src=two,dst=/e busybox sh -c '{count}'");
        await _lab.ExpectAsync("swarm node data w1", " one ", " two ");
        Assert.Contains("Froze the containers of one, two", await _lab.RunAsync("swarm backup b/ --volume one --volume two"));
        Assert.DoesNotContain("Froze", await _lab.RunAsync("swarm backup one.backup --volume one --no-pause"));

        await _lab.RefuseAsync("swarm restore b/ --volume one --replace", "--volume one --volume two", "--alone");
        await _lab.RefuseAsync("swarm restore one.backup --replace", "--volume one --volume two", "--alone");
        await _lab.RunAsync("swarm restore b/ --volume one --volume two --replace; swarm restore one.backup --replace --alone");

        await _lab.RunAsync("echo mine >notes.txt; swarm backup one.backup --volume one");
        await _lab.RefuseAsync("swarm backup notes.txt", "notes.txt is not replaced");
        await _lab.RefuseAsync("swarm backup one.backup", "has volume one");
        await _lab.RefuseAsync("swarm backup ls", "--list");
        await _lab.RefuseAsync("swarm backup b/ --volume absent", "no such volume");
        await _lab.RunAsync("test ! -e ls; grep mine notes.txt; swarm restore one.backup --volume one --verify");
    }

    [Fact]
    public async Task Backup_follows_a_volume_that_a_drain_moves()
    {
        await _lab.RunAsync(
            $"""
            swarm node update --availability pause m1; {Create} --name db --mount src=db,dst=/v busybox sh -c 'touch /v/f; sleep 9000'
            swarm node update --availability active m1
            """
        );
        await _lab.ExpectAsync("swarm node data w1", " db ");

        // The client has found the volume when it opens the pipe, and gets its passphrase when the volume has left that node.
        var output = await _lab.RunAsync(
            """
            mkfifo pipe; swarm backup b/ --volume db --passphrase-file pipe & backup=$!
            timeout 120 sh -ec 'exec 3>pipe; trap "echo word >&3" EXIT; swarm node update --availability drain --wait w1
                until swarm volume ls --cluster | grep -q aside; do sleep 0.1; done'
            wait $backup
            """
        );
        Assert.Matches(@"Saved volume-db_\S+_m1--service", output);
    }
}
