using System.Reflection;

namespace Swarm.Model.Tests;

public sealed class ThresholdsTests
{
    [Fact]
    public void Each_threshold_has_tiny_values_that_the_seed_varies_and_repeats()
    {
        var sizes = typeof(Thresholds)
            .GetProperties(BindingFlags.Instance | BindingFlags.NonPublic)
            .Where(size => size.PropertyType == typeof(int));
        Assert.NotEmpty(sizes);
        Assert.All(sizes, size =>
        {
            var tiny = Enumerable.Range(1, 20).Select(seed => ValueFor(seed)).ToList();
            Assert.InRange(tiny.Max(), tiny.Min() + 1, ValueFor(null) / 2);
            Assert.Equal(tiny[0], ValueFor(1));

            int ValueFor(long? seed) => (int)size.GetValue(new Thresholds(seed))!;
        });
    }
}
