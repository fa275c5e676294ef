using System.Security.Authentication;

namespace Swarm.Security.Tls;

/// <summary>The expected node has presented a certificate of this cluster, which is not valid by this node's clock.</summary>
public sealed class CertificateTimeException(string message) : AuthenticationException(message);
