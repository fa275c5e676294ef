using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using Swarm.Linux;

namespace Swarm.EndToEnd.Guards;

/// <summary>A client in a network namespace, with its own cookies. It accepts every certificate.</summary>
internal sealed class Visitor : IDisposable
{
    private readonly NetworkNamespace _space;

    internal Visitor(string namespaceFile)
    {
        _space = NetworkNamespace.Open(namespaceFile);
        Http = new HttpClient(
            new SocketsHttpHandler
            {
                UseProxy = false,
                CookieContainer = Cookies,
                SslOptions = { RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null },
                ConnectCallback = async (context, _) =>
                    new NetworkStream(await ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port), ownsSocket: true),
            }
        );
    }

    internal HttpClient Http { get; }

    internal CookieContainer Cookies { get; } = new();

    internal async Task<Socket> ConnectAsync(string address, int port)
    {
        var socket = _space.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        await socket.ConnectAsync(IPAddress.Parse(address), port, LabFixture.Soon());
        return socket;
    }

    /// <summary>Logs in to the web page. After a success, the response's request has the address of the first page.</summary>
    internal Task<HttpResponseMessage> LogInAsync(string address, string code) =>
        Http.PostAsync($"https://{address}:9443/", new FormUrlEncodedContent([new("code", code)]));

    internal async Task<ClientWebSocket> OpenSocketAsync(Uri page)
    {
        var socket = new ClientWebSocket();
        await socket.ConnectAsync(new UriBuilder(page) { Scheme = "wss" }.Uri, Http, LabFixture.Soon());
        return socket;
    }

    public void Dispose()
    {
        Http.Dispose();
        _space.Dispose();
    }
}
