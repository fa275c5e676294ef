using System.Security.Cryptography;

namespace Swarm.Engine.Containers;

internal static class ContainerIds
{
    private const int Bytes = 32,
        HostnameLength = 12;

    /// <summary>The id's beginning is the default host name. Resolvers would take one that has only digits for an address.</summary>
    public static string New()
    {
        while (true)
        {
            var id = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(Bytes));
            if (id.AsSpan(0, HostnameLength).ContainsAnyExceptInRange('0', '9'))
            {
                return id;
            }
        }
    }
}
