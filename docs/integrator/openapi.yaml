openapi: 3.1.0
info:
  title: Wardpost bridge
  version: "1"
  description: Pages over HTTPS. http.md explains it. Times are milliseconds since 1970.
security:
  - token: []
paths:
  /v1/messages:
    post:
      summary: Send a page, or cancel one
      description: A member that the body lacks may be given as an argument of the URL. ../reference/input.md lists the other forms that are read.
      parameters:
        - name: Idempotency-Key
          in: header
          description: A request with the same key and content within 24 hours is not delivered again.
          schema: {type: string}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              oneOf: [{$ref: "#/components/schemas/Page"}, {$ref: "#/components/schemas/Cancellation"}]
      responses:
        "200":
          description: The cluster has committed it.
          content:
            application/json:
              schema:
                oneOf: [{$ref: "#/components/schemas/Accepted"}, {$ref: "#/components/schemas/Cancelled"}]
        "400": {$ref: "#/components/responses/Refused"}
        "401": {$ref: "#/components/responses/Refused"}
        "403": {$ref: "#/components/responses/Refused"}
        "413": {$ref: "#/components/responses/Refused"}
        "422": {$ref: "#/components/responses/Refused"}
        "429": {$ref: "#/components/responses/Deferred"}
        "503": {$ref: "#/components/responses/Deferred"}
  /v1/messages/{id}:
    get:
      summary: Read a page's state
      parameters:
        - {name: id, in: path, required: true, schema: {type: string, format: uuid}}
      responses:
        "200":
          description: The state of one of this sender's pages of the last 7 days.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Message"}
        "401": {$ref: "#/components/responses/Refused"}
        "404": {$ref: "#/components/responses/Refused"}
        "429": {$ref: "#/components/responses/Deferred"}
        "503": {$ref: "#/components/responses/Deferred"}
  /v1/alertmanager:
    post:
      summary: Take the webhook of Prometheus Alertmanager
      parameters:
        - {name: to, in: query, description: For alerts without the label wardpost_to., schema: {type: string}}
        - name: lane
          in: query
          description: For alerts without the label wardpost_lane. The default is urgent.
          schema: {$ref: "#/components/schemas/Lane"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [alerts]
              properties:
                alerts:
                  type: array
                  minItems: 1
                  items: {type: object, required: [labels], properties: {labels: {type: object}}}
      responses:
        "200":
          description: The cluster has committed every alert that is not counted as refused.
          content:
            application/json:
              schema:
                type: object
                required: [accepted]
                properties:
                  accepted: {type: integer}
                  refused: {type: integer}
                  warning: {type: string}
                  warnings: {$ref: "#/components/schemas/Warnings"}
        "400": {$ref: "#/components/responses/Refused"}
        "401": {$ref: "#/components/responses/Refused"}
        "403": {$ref: "#/components/responses/Refused"}
        "413": {$ref: "#/components/responses/Refused"}
        "422": {$ref: "#/components/responses/Refused"}
        "503": {$ref: "#/components/responses/Deferred"}
webhooks:
  change:
    post:
      summary: A page's state has changed
      description: Posted to the sender's callback_url, at least once.
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Change"}
      responses:
        2XX: {description: Taken.}
        "400": {description: Refused permanently. So are 410 and 422.}
        default: {description: It is posted again.}
components:
  securitySchemes:
    token: {type: http, scheme: bearer}
  responses:
    Refused:
      description: Repeating the request is useless.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    Deferred:
      description: Repeat the request with the same Idempotency-Key. It may have been accepted.
      headers:
        Retry-After: {required: true, schema: {type: integer}}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
  schemas:
    Lane: {type: string, enum: [routine, urgent, stat]}
    Warnings: {type: array, items: {type: string}, description: What was not understood. The sentences may change.}
    State:
      type: string
      description: ../reference/mqtt-pages.md lists the states. Ignore those that you do not know.
    Page:
      type: object
      required: [to, text]
      additionalProperties: false
      properties:
        to: {type: string, minLength: 1, maxLength: 128, description: "An alias, a user, #team or %role."}
        title: {type: string, description: The first line of the page.}
        text: {type: string, minLength: 1, maxLength: 16384}
        lane: {$ref: "#/components/schemas/Lane"}
        ttl_s: {type: integer, minimum: 1, description: Time to live in seconds.}
        alert_key: {type: string, description: The page replaces the previous one with this key.}
        is_update: {type: boolean, description: It corrects nothing in the page that it replaces.}
        link_key: {type: string, description: The page also goes to everybody who has an earlier one with this key.}
        context: {type: string, maxLength: 512, description: One line. Stored unencrypted and returned with states.}
    Cancellation:
      type: object
      required: [cancel, alert_key]
      properties:
        cancel: {const: true}
        alert_key: {type: string, minLength: 1}
    Accepted:
      type: object
      required: [id, state, to, fallback, repeat]
      properties:
        id: {type: string, format: uuid}
        state: {const: accepted}
        to: {type: string, description: The address that was chosen.}
        fallback: {type: boolean, description: The recipient matched nothing usable.}
        repeat: {type: boolean, description: An earlier request was delivered in its place.}
        warning: {type: string, description: "locked: a recipient has no usable device at present; not-understood: see warnings."}
        warnings: {$ref: "#/components/schemas/Warnings"}
        others: {type: array, items: {$ref: "#/components/schemas/Accepted"}, description: The pages of the further recipients of a list.}
    Cancelled:
      type: object
      required: [state]
      properties:
        state: {const: cancelled}
        warning: {type: string, description: "unknown-alert: no page had this key."}
        warnings: {$ref: "#/components/schemas/Warnings"}
    Event:
      type: object
      required: [state, time]
      properties:
        state: {$ref: "#/components/schemas/State"}
        name: {type: string, description: Whom it is about.}
        by: {type: string, description: "Of an acknowledgement: recipient, cover or delivery."}
        unread: {type: boolean, description: "Whoever acknowledged saw only a notice, so the STAT stays open."}
        partial: {type: boolean, description: The event does not speak for the whole page.}
        error: {type: string}
        time: {type: integer}
    Message:
      type: object
      required: [id, to, lane, time, state, events]
      properties:
        id: {type: string, format: uuid}
        to: {type: string}
        lane: {$ref: "#/components/schemas/Lane"}
        fallback: {type: boolean}
        context: {type: string}
        time: {type: integer}
        state: {$ref: "#/components/schemas/State"}
        acknowledged_by: {type: string}
        error: {type: string}
        recipients: {type: integer}
        delivered: {type: integer}
        failed: {type: integer}
        events: {type: array, items: {$ref: "#/components/schemas/Event"}}
    Change:
      type: object
      required: [sequence, id, to, state, time]
      properties:
        sequence: {type: integer, description: The same when a change is posted again.}
        id: {type: string, format: uuid}
        to: {type: string}
        context: {type: string}
        state: {$ref: "#/components/schemas/State"}
        name: {type: string}
        by: {type: string}
        unread: {type: boolean, description: "Whoever acknowledged saw only a notice, so the STAT stays open."}
        partial: {type: boolean, description: The event does not speak for the whole page.}
        error: {type: string}
        time: {type: integer}
    Error:
      type: object
      required: [error, message]
      properties:
        error: {type: string, description: "A stable word, such as unknown-recipient."}
        message: {type: string}
