using System.Text;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Images.Tests.Images;

public sealed class PullErrorsTests
{
    [Theory]
    [InlineData("", true)]
    [InlineData("{}", true)]
    [InlineData("""{"serveraddress":"registry.invalid"}""", true)]
    [InlineData("""{"username":"me","password":"wrong"}""", false)]
    public void Without_a_login_a_refused_repository_may_not_exist(string header, bool isAnonymous)
    {
        var refusal = new RegistryException(RegistryFault.Unauthorized, "unauthorized: authentication required");

        var error = PullErrors.Explain(refusal, ImageReference.Parse("team/app"), Convert.ToBase64String(Encoding.UTF8.GetBytes(header)));

        Assert.Equal(isAnonymous, error.Message.Contains("repository does not exist", StringComparison.Ordinal));
    }
}
