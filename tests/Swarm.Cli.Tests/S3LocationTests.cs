using System.Net;
using System.Net.Http.Headers;
using Swarm.Cli.Backups;

namespace Swarm.Cli.Tests;

public sealed class S3LocationTests : HttpMessageHandler
{
    private const string Started = "<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>";
    private const string Completed = "<CompleteMultipartUploadResult></CompleteMultipartUploadResult>";

    private readonly List<string> _requests = [];
    private readonly Queue<HttpResponseMessage> _responses = [];
    private string _lastRequest = "";

    [Fact]
    public void Signature_matches_the_example_in_the_documentation_of_S3()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "https://examplebucket.s3.amazonaws.com/test.txt");
        request.Headers.Range = new RangeHeaderValue(0, 9);
        var signature = new S3Signature("AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", null, "us-east-1");
        signature.Sign(request, [], new DateTimeOffset(2013, 5, 24, 0, 0, 0, TimeSpan.Zero));
        Assert.EndsWith(
            "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41",
            request.Headers.NonValidated["Authorization"].ToString(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Failed_part_is_repeated_and_so_is_a_completion_that_fails_with_status_200()
    {
        Answer((200, Started), (503, ""), (200, ""), (200, ""), (200, "<Error><Code>InternalError</Code></Error>"), (200, Completed));
        await StoreAsync();
        Assert.Equal(["PUT /b/p/n?partNumber=1&uploadId=u abc", "PUT /b/p/n?partNumber=2&uploadId=u d"], _requests[2..4]);
        Assert.Equal(6, _requests.Count);
    }

    [Fact]
    public async Task Refused_upload_is_aborted()
    {
        Answer((200, Started), (403, "<Error><Code>AccessDenied</Code></Error>"), (204, ""));
        Assert.EndsWith("AccessDenied", (await Assert.ThrowsAsync<IOException>(StoreAsync)).Message, StringComparison.Ordinal);
        Assert.Equal("DELETE /b/p/n?uploadId=u ", _requests[^1]);
    }

    [Fact]
    public async Task List_has_all_pages()
    {
        Answer(
            (200, Listing("<Key>p/cluster_20260102T000000Z_a.backup</Key><NextContinuationToken>x&amp;y</NextContinuationToken>")),
            (200, Listing("<Key>p/cluster_20260101T000000Z_b.backup</Key><Key>p/other</Key>"))
        );
        Assert.Equal(["b", "a"], (await Location().ListAsync(default)).Select(one => one.Origin));
        Assert.Equal("GET /b/?continuation-token=x%26y&delimiter=%2F&list-type=2&prefix=p%2F ", _requests[1]);
    }

    [Fact]
    public async Task Part_has_the_checksum_that_object_lock_requires()
    {
        Answer((200, ""));
        await Location().StoreAsync("n", output => output.WriteAsync("abc"u8.ToArray()).AsTask(), default);
        Assert.Contains("Content-MD5: kAFQmDzST7DWlj99KOF/cg==", _lastRequest, StringComparison.Ordinal);
        Assert.Contains("SignedHeaders=content-md5;host;", _lastRequest, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(301)]
    [InlineData(400)]
    public async Task Region_that_a_refusal_names_is_used(int status)
    {
        Answer((status, ""), (200, Listing("")));
        _responses.Peek().Headers.Add("x-amz-bucket-region", "eu-west-1");
        await Location("http://b.s3.here.amazonaws.com.invalid").CheckAsync(default);
        Assert.Contains("//b.s3.eu-west-1.amazonaws.com.invalid/", _lastRequest, StringComparison.Ordinal);
        Assert.Contains("/eu-west-1/s3/aws4_request", _lastRequest, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_refuses_wrong_credentials_but_not_those_that_may_only_write()
    {
        Answer((403, Error("InvalidAccessKeyId")), (403, Error("AccessDenied")));
        await Assert.ThrowsAsync<IOException>(() => Location().CheckAsync(default));
        await Location().CheckAsync(default);
    }

    [Fact]
    public async Task Upload_outlasts_a_stalled_part_and_an_outage()
    {
        using var user = new CancellationTokenSource();
        Answer((200, Started), (400, "<Code>RequestTimeout</Code>"));
        Answer([.. Enumerable.Repeat((503, ""), 10), .. Enumerable.Repeat((200, ""), 2), (200, Completed)]);
        await Location().StoreAsync("n", output => output.WriteAsync("abcd"u8.ToArray()).AsTask(), user.Token);
        Assert.Empty(_responses);
    }

    [Theory]
    [InlineData("check", 0)]
    [InlineData("list", 0)]
    [InlineData("delete", 0)]
    [InlineData("small", 0)]
    [InlineData("large", 0)]
    [InlineData("large", 1)]
    [InlineData("large", 3)]
    public async Task Web_page_is_no_answer_to_any_request(string action, int goodAnswers)
    {
        (int, string)[] upload = [(200, Started), (200, ""), (200, "")];
        Answer([.. upload.Take(goodAnswers), (200, "<html>Welcome</html>"), (204, "")]);
        var location = Location();
        var failure = await Assert.ThrowsAsync<IOException>(() =>
            action switch
            {
                "check" => location.CheckAsync(default),
                "list" => location.ListAsync(default),
                "delete" => location.DeleteAsync("n", default),
                "small" => location.StoreAsync("n", output => output.WriteAsync("a"u8.ToArray()).AsTask(), default),
                _ => StoreAsync(),
            }
        );
        Assert.Contains("is not that of S3", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Truncated_list_without_a_next_page_fails()
    {
        Answer((200, Listing("<IsTruncated>true</IsTruncated>")));
        await Assert.ThrowsAsync<IOException>(() => Location().ListAsync(default));
    }

    [Fact]
    public async Task Download_fails_at_another_range_than_it_asked_for()
    {
        AnswerRange("abc", from: 0, total: 6);
        AnswerRange("abc", from: 0, total: 6);
        await Assert.ThrowsAsync<IOException>(() => Location().OpenAsync("n", default));
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(3, false)]
    public async Task Completion_whose_answer_was_lost_counts_if_the_object_is_there(int size, bool succeeds)
    {
        Answer((200, Started), (200, ""), (200, ""), (504, ""), (404, Error("NoSuchUpload")));
        AnswerRange("a", from: 0, size);
        Answer((404, Error("NoSuchUpload")));
        Assert.Equal(succeeds ? null : "S3 has lost the upload of p/n", (await Record.ExceptionAsync(StoreAsync))?.Message);
    }

    [Theory]
    [InlineData(100L << 30, 1000)]
    [InlineData(4L << 40, 10_000)]
    public void Large_backup_has_few_parts(long size, int most) => Assert.InRange(size / S3Location.LeastPartOf(size), 1, most - 1);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellationToken);
        _requests.Add($"{request.Method} {request.RequestUri!.PathAndQuery} {body}");
        _lastRequest = request.ToString();
        return _responses.Dequeue();
    }

    private static string Listing(string content) => $"<ListBucketResult xmlns=\"urn:s3\">{content}</ListBucketResult>";

    private static string Error(string code) => $"<Error><Code>{code}</Code></Error>";

    private void AnswerRange(string body, int from, int total)
    {
        Answer((206, body));
        _responses.Last().Content.Headers.ContentRange = new(from, from + body.Length - 1, total);
    }

    private void Answer(params (int Status, string Body)[] responses)
    {
        foreach (var (status, body) in responses)
        {
            _responses.Enqueue(
                new HttpResponseMessage((HttpStatusCode)status) { Content = new StringContent(body), Headers = { ETag = new("\"e\"") } }
            );
        }
    }

    private S3Location Location(string root = "http://s3.invalid/b") =>
        new(new S3Bucket(root, new S3Signature("id", "key", null, "here"), new NoDelays(), this), "p/", partSize: 3);

    private Task<long> StoreAsync() => Location().StoreAsync("n", output => output.WriteAsync("abcd"u8.ToArray()).AsTask(), default);

    private sealed class NoDelays : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
