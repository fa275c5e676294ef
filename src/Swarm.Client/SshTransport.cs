using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Swarm.Linux;

namespace Swarm.Api.Client;

/// <summary>Connects through the ssh command, which runs `docker system dial-stdio` on the remote host, like docker's client.</summary>
/// <param name="arguments">Arguments of ssh, ending with the remote command.</param>
public sealed class SshTransport(IReadOnlyList<string> arguments) : EngineTransport
{
    /// <summary>A server with our package has no docker, or a link of that name, which would default to docker's socket.</summary>
    private const string DockerOrSwarm =
        """sh -c 'd=$(command -v docker) && ! [ "$d" -ef "$(command -v swarm)" ] && exec docker "$@"; exec swarm "$@"' sh""";

    /// <param name="host">The address's host in the user's spelling.</param>
    public SshTransport(Uri address, string host)
        : this(Arguments(address, host)) { }

    public override ValueTask<Stream> OpenAsync(CancellationToken cancellation)
    {
        var start = new ProcessStartInfo("ssh", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            return ValueTask.FromResult<Stream>(new ProgramStream(Process.Start(start)!));
        }
        catch (Win32Exception e)
        {
            throw new IOException($"cannot run ssh: {e.Message}", e);
        }
    }

    public override ValueTask FinishAsync(Stream connection)
    {
        ((ProgramStream)connection).FinishInput();
        return ValueTask.CompletedTask;
    }

    private static List<string> Arguments(Uri address, string host)
    {
        List<string> arguments = ["-o", "ConnectTimeout=30", "-T"];
        if (address.UserInfo.Length > 0)
        {
            arguments.AddRange(["-l", Uri.UnescapeDataString(address.UserInfo)]);
        }

        if (!address.IsDefaultPort && address.Port > 0)
        {
            arguments.AddRange(["-p", address.Port.ToString(System.Globalization.CultureInfo.InvariantCulture)]);
        }

        arguments.AddRange(["--", host.Trim('[', ']'), DockerOrSwarm]);
        if (address.AbsolutePath.Length > 1)
        {
            arguments.AddRange(["--host", "unix://" + address.AbsolutePath]);
        }

        return [.. arguments, "system", "dial-stdio"];
    }

    /// <summary>The standard streams of a process as one connection. If the process fails, its stderr becomes the error message.</summary>
    private sealed class ProgramStream : SequentialStream
    {
        /// <summary>Maximum number of characters to keep from stderr.</summary>
        private const int MaxError = 4096;

        private readonly Process _process;
        private readonly StringBuilder _error = new();
        private bool _hasOutput;

        public ProgramStream(Process process)
        {
            _process = process;
            process.ErrorDataReceived += (_, line) =>
            {
                lock (_error)
                {
                    _error.Append(_error.Length < MaxError ? line.Data + " " : "");
                }
            };
            process.BeginErrorReadLine();
        }

        public override bool CanRead => true;
        public override bool CanWrite => true;

        public void FinishInput() => _process.StandardInput.Close();

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var read = await _process.StandardOutput.BaseStream.ReadAsync(buffer, cancellationToken);
            if (read == 0 && !_hasOutput && buffer.Length > 0)
            {
                await _process.WaitForExitAsync(cancellationToken);
                lock (_error)
                {
                    throw new IOException($"ssh exited with status {_process.ExitCode}: {_error.ToString().Trim()}");
                }
            }

            _hasOutput |= read > 0;
            return read;
        }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await _process.StandardInput.BaseStream.WriteAsync(buffer, cancellationToken);
            await _process.StandardInput.BaseStream.FlushAsync(cancellationToken);
        }

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override int Read(byte[] buffer, int offset, int count) =>
            ReadAsync(buffer, offset, count, CancellationToken.None).GetAwaiter().GetResult();

        public override void Write(byte[] buffer, int offset, int count) =>
            WriteAsync(buffer, offset, count, CancellationToken.None).GetAwaiter().GetResult();

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                if (!_process.HasExited)
                {
                    _process.Kill();
                }

                _process.Dispose();
            }

            base.Dispose(disposing);
        }
    }
}
