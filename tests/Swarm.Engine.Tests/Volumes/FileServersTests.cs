using Swarm.Engine.Volumes;

namespace Swarm.Engine.Tests.Volumes;

public sealed class FileServersTests
{
    [Theory]
    [InlineData("nfs", ":/data", "addr=localhost,rw", "addr=127.0.0.1,rw")]
    [InlineData("nfs4", "localhost:/data", "rw", "rw,addr=127.0.0.1")]
    [InlineData("nfs", "[fd00::1]:/data", "rw", "rw,addr=fd00::1")]
    [InlineData("nfs", "ignored:/data", "addr=fd00::1", "addr=fd00::1")]
    [InlineData("nfs", ":/data", "rw", "rw")]
    [InlineData("cifs", "//localhost/share", "guest", "guest,addr=127.0.0.1")]
    [InlineData("cifs", "//ignored/share", "ip=192.0.2.1", "ip=192.0.2.1")]
    [InlineData("none", "//localhost/data", "bind", "bind")]
    public void Server_is_given_to_the_kernel_by_its_address(string type, string device, string options, string resolved) =>
        Assert.Equal(resolved.Split(','), FileServers.Resolve(type, device, options.Split(',')));
}
