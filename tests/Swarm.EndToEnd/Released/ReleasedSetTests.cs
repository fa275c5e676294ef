using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Released;

/// <summary>Restores sets that earlier commits have written.</summary>
public sealed class ReleasedSetTests
{
    [Fact]
    public async Task Set_with_a_directory_and_a_file_of_a_node_is_restored()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 1);

        await lab.RunAsync($"on w1 tag busybox box; swarm restore {AppContext.BaseDirectory}/Released/7c07daac/ --all");

        await lab.ExpectAsync("swarm exec app cat /db/f /up/f /conf", "order\nphoto\nsetting");
    }

    [Fact]
    public async Task Set_with_a_private_site_a_limited_port_and_revisions_is_restored()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 1);
        var visit = $"lab shell m1 curl -sSk --noproxy '*' --max-time 2 --connect-to ::{lab.AddressOf("w1")}:";

        await lab.RunAsync($"swarm restore {AppContext.BaseDirectory}/Released/ca1d4e23/ --all");

        await lab.ExpectAsync("swarm exec shop_db cat /data/note", "written by release 1.4");
        await lab.ExpectAsync($"{visit} -u 'ann:a long password' https://shop.test/", "release 2");
        await lab.ExpectAsync($"{visit} https://shop.test/", "needs a name and a password");
        await lab.ExpectAsync($"{visit} http://shop.test:8080/", "curl: (28)");
        await lab.RunAsync("swarm service rollback --quiet shop_web");
        await lab.ExpectAsync($"{visit} -u 'ann:a long password' https://shop.test/", "release 1");
    }

    /// <summary>The stack of the first set with blobs has a built image, large sent files and no replica.</summary>
    [Fact]
    public async Task Set_with_a_built_image_and_sent_files_is_restored()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 1);

        await lab.RunAsync($"swarm restore {AppContext.BaseDirectory}/Released/b26a02a2/ --all");

        await lab.ExpectAsync(
            """
            image=$(swarm service inspect shop_app --format '{{.Spec.TaskTemplate.ContainerSpec.Image}}')
            on w1 cp $(on w1 create -q $image):/mark - | tar -xO
            """,
            "built on a manager"
        );
        await lab.RunAsync("swarm service update -d --image busybox --args 'sleep 9000' --stop-signal KILL --replicas 1 shop_app");
        await lab.ExpectAsync("swarm exec shop_app md5sum /site/large", "0ae7692d52b7036d6d63226cbfa7c0a9");
    }
}
