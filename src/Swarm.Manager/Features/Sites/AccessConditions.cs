using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>Says where a service with <see cref="AccessLabels"/> is closed to everybody, or has kept what would be refused today.</summary>
internal static class AccessConditions
{
    internal const string Topic = "access";

    internal static IEnumerable<Condition> Of(StoreView view)
    {
        var services = view.ProtectedServices().ToList();
        foreach (var (name, spec) in services.Select(service => (service.Spec.Annotations.Name, service.Spec)))
        {
            if (AccessRules.ProblemOfUsers(view, spec) is { } problem)
            {
                var remedy = $"create the secret, or name another in the label {AccessLabels.SiteUsers}";
                yield return Condition.Failure(Topic, name, $"the site of service {name} is closed: {problem}", remedy);
            }
            else if (AccessLabels.PortClientsOf(spec) is [])
            {
                var message = $"the ports of service {name} are closed, because its label {AccessLabels.PortAllow} is invalid";
                yield return Condition.Failure(Topic, name, message, "give it addresses or networks, separated by commas");
            }
            else if (AccessRules.DoubtOfUsers(view, spec) is { } doubt)
            {
                yield return Condition.Warning(Topic, name, $"service {name}: {doubt}", "give the site a corrected secret");
            }
        }

        var protection = view.ProtectionBy(services);
        var neighbours = services.Count > 0 ? SiteCatalog.ServicesOf(view) : [];
        foreach (var service in services.UnionBy(neighbours, service => service.Id))
        {
            if (protection.RefusalOfChange(service.Spec, new()) is { } gap)
            {
                yield return Condition.Warning(Topic, service.Id, $"service {service.UniqueName}: {gap}", "update its labels");
            }
        }

        foreach (var address in VacantAddresses.Of(view))
        {
            yield return Condition.Warning(
                Topic,
                $"{address}",
                $"{address} stays closed, because it was private and its service is gone",
                $"deploy that service again, or open the address by adding it to a site whose access labels are {AccessLabels.None}"
            );
        }
    }
}
