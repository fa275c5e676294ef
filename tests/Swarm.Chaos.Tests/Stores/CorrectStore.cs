using System.Globalization;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Stores;

namespace Swarm.Chaos.Tests.Stores;

/// <summary>Answers the requests of a model's own clients correctly, in simulated time. Some requests and answers get lost.</summary>
internal sealed class CorrectStore(IStoreModel model, int seed, TimeSpan? lease)
{
    private readonly SeededRandom _dice = new((ulong)seed);
    private readonly StoreValues _values = new(0);
    private readonly List<string> _set = [];
    private (string? Owner, TimeSpan? Until, int Token) _lock;
    private string _register = "";
    private int _moved;

    /// <summary>Returns a history that ends with the final reads.</summary>
    public List<Operation> Run()
    {
        var history = model.Reads.Select(read => Call(read, TimeSpan.Zero, isReliable: true) with { IsTrial = true }).ToList();
        var last = new Operation[3];
        var clients = new PriorityQueue<(int Number, IEnumerator<StoreRequest> Requests), TimeSpan>();
        foreach (var number in Enumerable.Range(0, last.Length))
        {
            Plan((number, model.Requests(_dice, _values, () => last[number]).GetEnumerator()), TimeSpan.FromSeconds(1));
        }

        while (clients.TryDequeue(out var client, out var now) && now < TimeSpan.FromSeconds(40))
        {
            last[client.Number] = Call(client.Requests.Current, now, isReliable: false);
            history.Add(last[client.Number]);
            history.AddRange(
                model.Reads.Where(read => read.ReturnsMany && _dice.Chance(0.1)).Select(read => Call(read, now, isReliable: true))
            );
            Plan(client, last[client.Number].Completed);
        }

        history.AddRange(model.Reads.Select(read => Call(read, TimeSpan.FromSeconds(41), isReliable: true)));
        return [.. history.OrderBy(operation => operation.Invoked)];

        void Plan((int Number, IEnumerator<StoreRequest> Requests) client, TimeSpan after)
        {
            client.Requests.MoveNext();
            clients.Enqueue(client, after + client.Requests.Current.After + Milliseconds(100, 400));
        }
    }

    private TimeSpan Milliseconds(int least, int most) => TimeSpan.FromMilliseconds(_dice.Between(least, most));

    private Operation Call(StoreRequest request, TimeSpan now, bool isReliable)
    {
        var answer = isReliable || _dice.Chance(0.9) ? Perform(request, now) : null;
        var outcome = answer is null ? Outcome.Failed : Outcome.Ok;
        var operation = new Operation
        {
            Client = 1,
            Kind = request.Kind,
            Key = request.Key,
            Value = request.Value,
            Expected = request.Old,
            Invoked = now - Milliseconds(1, 90),
            Completed = now + Milliseconds(1, 90),
            Outcome = isReliable || _dice.Chance(0.9) ? outcome : Outcome.Unknown,
        };
        return operation.Outcome == Outcome.Ok ? model.Understand(operation, answer!, _values) : operation;
    }

    /// <summary>Returns <c>null</c> for a refusal.</summary>
    private string? Perform(StoreRequest request, TimeSpan now)
    {
        switch (request.Verb)
        {
            case StoreRequest.Add:
                _set.Add(request.Value!);
                return "";
            case StoreRequest.List:
                return string.Join(',', _set);
            case StoreRequest.Write:
            case StoreRequest.Swap when request.Old == _register:
                _register = request.Value!;
                return "";
            case StoreRequest.Read:
                return _register;
            case StoreRequest.Transfer:
                _moved += int.Parse(request.Fill("{amount}"), CultureInfo.InvariantCulture);
                return "";
            case StoreRequest.Balances:
                return $"id 1: {50 - _moved}.00, id 2: {50 + _moved}";
            case StoreRequest.Acquire when _lock.Owner is null || _lock.Until < now:
                _lock = (request.Value, now + lease, _lock.Token + 1);
                return $"owner {request.Value}, token {_lock.Token}";
            case StoreRequest.Use when request.Fill("{token}") == $"{_lock.Token}":
                return "";
            case StoreRequest.Release when request.Value == _lock.Owner:
                _lock.Owner = null;
                return "";
            default:
                return null;
        }
    }
}
