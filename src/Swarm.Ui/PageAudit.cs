using Microsoft.AspNetCore.Http;
using Swarm.Model;
using Swarm.Security.Audit;
using Swarm.Security.Strangers;

namespace Swarm.Ui;

/// <summary>Records what the browsers of the page do. The page has no accounts, so a record names the session.</summary>
internal sealed class PageAudit(AuditTrail audit, TimeProvider time)
{
    internal const string Login = "page login";

    private readonly FailedLogins _failures = new(Login, audit, time);

    internal static string NameOf(UiToken session) => $"session {session.Id:x16}";

    internal void Add(HttpContext context, UiToken session, string action, string details = "", string result = AuditTrail.Ok) =>
        audit.Add(
            AuditTopic.Cluster,
            new AuditRecord
            {
                Who = NameOf(session),
                From = ClientAddress.Text(context.Connection.RemoteIpAddress),
                Action = action,
                Details = details,
                Result = result,
            }
        );

    /// <inheritdoc cref="FailedLogins.Add"/>
    internal bool AddFailedLogin(HttpContext context) => _failures.Add(context.Connection.RemoteIpAddress, "", "unknown");
}
