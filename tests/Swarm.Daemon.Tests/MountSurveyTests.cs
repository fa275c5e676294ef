namespace Swarm.Daemon.Tests;

public sealed class MountSurveyTests
{
    [Theory]
    [InlineData("ext4", true)]
    [InlineData("fuse.mergerfs", true)]
    [InlineData("nfs4", false)]
    [InlineData("fuse.glusterfs", false)]
    public void Only_a_local_file_system_keeps_a_task_on_its_node(string type, bool isLocal) =>
        Assert.Equal(isLocal, MountSurvey.IsLocal([$@"36 35 98:0 /srv /my\040data rw master:1 - {type} source rw"], "/my data/"));
}
