namespace Swarm.Api.Client;

/// <summary>Prepares the addresses that users write for messages.</summary>
public static class AddressText
{
    /// <summary>Masks the password in [scheme://]user:password@host. The address need not be valid.</summary>
    public static string WithoutPassword(string address)
    {
        var start = address.IndexOf("://", StringComparison.Ordinal) is >= 0 and var scheme ? scheme + "://".Length : 0;
        var (colon, end) = (address.IndexOf(':', start), address.LastIndexOf('@'));
        return colon >= 0 && colon < end ? $"{address[..colon]}:xxxxx{address[end..]}" : address;
    }
}
