using Swarm.Ui.Pages;

namespace Swarm.Ui.Tests;

public sealed class HtmlTests
{
    [Fact]
    public void Text_is_escaped_once_in_elements_and_attributes()
    {
        var name = "<b a='1' c=\"2\">&";
        var inner = Html.Of($"""<i title="{name}">{name}</i>""");

        const string escaped = "&lt;b a=&#39;1&#39; c=&quot;2&quot;&gt;&amp;";
        Assert.Equal($"""<p><i title="{escaped}">{escaped}</i></p>""", Html.Of($"<p>{inner}</p>").ToString());
    }

    [Fact]
    public void Name_of_a_service_cannot_leave_its_link() =>
        Assert.Equal("""<a href="services/..%2F%22%3F">../&quot;?</a>""", Parts.ServiceLink("../\"?").ToString());

    [Fact]
    public void Long_table_says_how_many_rows_it_leaves_out()
    {
        var table = Parts.Table<int>([.. Enumerable.Range(1, 1003)], $"none", ("N", number => $"{number}")).ToString();

        Assert.EndsWith(""">1000</td></tr></tbody></table><p class="muted">and 3 more</p>""", table);
    }
}
