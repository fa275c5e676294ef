namespace Swarm.Linux.Tests;

public sealed class NullDeviceTests
{
    [Fact]
    public void Changed_mode_of_the_private_null_device_does_not_affect_the_host()
    {
        Requires.Root();
        const UnixFileMode mine = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var fd = NullDevice.Open();
        try
        {
            Assert.Equal(4, FileDescriptors.Write(fd, "gone"u8));
            Assert.Equal(0, FileDescriptors.Read(fd, new byte[4]));
            File.SetUnixFileMode($"/proc/self/fd/{fd}", mine);
            Assert.Equal(mine, File.GetUnixFileMode($"/proc/self/fd/{fd}"));
            Assert.NotEqual(mine, File.GetUnixFileMode("/dev/null"));
        }
        finally
        {
            FileDescriptors.Close(fd);
        }
    }
}
